import { describe, it } from "node:test";
import { ShareWorkerHost } from "#sdk/share/browser/worker-host.ts";
import type { FromShareWorker } from "#sdk/share/browser/worker-messages.ts";
import { bytesFor, equal } from "../../../contracts/share-bytes.ts";

/** A worker, and the kinds of messages that it has sent. */
function startHost(onSent?: (host: ShareWorkerHost) => void): {
  readonly host: ShareWorkerHost;
  readonly sent: string[];
} {
  const sent: string[] = [];
  const made: ShareWorkerHost = new ShareWorkerHost((message: FromShareWorker) => {
    sent.push("code" in message ? message.code : "part" in message ? "part" : "answer");
    onSent?.(made);
  });
  return { host: made, sent };
}

const files = [{ path: "a", file: new File([bytesFor(1, 9_000_000)], "a") }];

describe("ShareWorkerHost", () => {
  it("responds after all parts are sent", async () => {
    const { host, sent } = startHost();
    await host.receive({ id: 1, ask: "hash", question: { files, pieceBytes: 65_536, withBytes: false } });
    equal(sent[0], "part");
    equal(sent.at(-1), "answer");
    equal(sent.filter((name) => name === "answer").length, 1);
  });

  it("stops hashing when the call is cancelled", async () => {
    const { host, sent } = startHost((self) => void self.receive({ id: 1, ask: "cancel" }));
    await host.receive({ id: 1, ask: "hash", question: { files, pieceBytes: 65_536, withBytes: false } });
    equal(sent.join(), "part,aborted");
  });

  it("refuses calls about a share that is not open", async () => {
    const { host, sent } = startHost();
    await host.receive({ id: 1, ask: "read", question: { share: "x", piece: 0 } });
    await host.receive({ id: 2, ask: "close", question: { share: "x" } });
    equal(sent.join(), "file-unwritable,answer");
  });
});
