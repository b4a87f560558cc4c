import { toBase64Url } from "../../base/bytes.ts";
import { CodeConnection, type CodePlatform, type CodeServer, codeTarget } from "./code-connection.ts";
import { readCode } from "./code-text.ts";
import { takeLink } from "./exchange.ts";

/**
 * Never retries: each attempt lets a malicious server test one guess.
 * @throws RivuletError `bad-code`, `code-unknown`, `code-wrong`, `code-interrupted`, `code-rate-limited`, `bad-link`,
 * `codes-unavailable`, `connection-failed`, `signaling-refused`.
 */
export async function redeemLink(text: string, server: CodeServer, platform: CodePlatform): Promise<string> {
  const code = readCode(text);
  const connection = new CodeConnection(await codeTarget(server, platform), platform);
  let isFirst = true;
  const send = (bytes: Uint8Array): void => {
    if (isFirst) connection.send({ type: "code-guess", number: code.number, data: toBase64Url(bytes) });
    else connection.sendData(bytes);
    isFirst = false;
  };
  try {
    const channel = { send, receive: () => connection.receiveData() };
    return await takeLink({ code, channel, randomBytes: platform.randomBytes });
  } finally {
    connection.close();
  }
}
