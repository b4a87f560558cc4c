import { type PeerId, parsePeerId } from "../../base/ids.ts";
import { type Fields, malformed } from "./fields.ts";

/*
 * peer -> server, the first message on a connection
 *
 *   { "type": "hello", "version": 2, "peer"?: <32 hex digits>, "secret": <64 hex digits>, "policy"?: true | false,
 *     "seeder"?: true }
 *
 * peer     the first 16 bytes of SHA-256(the secret's 32 bytes). A page that only reports leaves it to the server:
 *          plain HTTP has no Web Crypto.
 * secret   known only to this peer, and sent only to the server. It proves that the id is the sender's own, so a peer
 *          that reconnects replaces its dead connection immediately, and nobody can take another peer's id.
 */
export interface HelloMessage {
  readonly type: "hello";
  /** A server that does not support this version responds with the error `version`. */
  readonly version: number;
  readonly peer?: PeerId;
  readonly secret: string;
  /**
   * True: a page that delivers a site's content, and follows its policy. Otherwise: a room, a share or a seeder, to which no
   * policy applies.
   */
  readonly policy?: boolean;
  /** Without `policy`: a seeder of a site's content, which belongs to the site group that it is in. */
  readonly seeder?: boolean;
}

const SECRET = /^[0-9a-f]{64}$/;
const MAX_VERSION = 0xffff;

export function decodeHelloMessage(fields: Fields): HelloMessage {
  return {
    type: "hello",
    version: fields.integer("version", 0, MAX_VERSION),
    ...fields.maybe("peer", () => parsePeerId(fields.raw("peer"))),
    secret: parseSecret(fields.raw("secret")),
    ...fields.maybe("policy", () => fields.flag("policy")),
    ...fields.maybe("seeder", () => fields.flag("seeder")),
  };
}

function parseSecret(value: unknown): string {
  // The error does not quote the value: a secret with a typo must not end up in a log.
  if (typeof value !== "string" || !SECRET.test(value))
    throw malformed(`"secret" must be 64 lower-case hex digits.`);
  return value;
}
