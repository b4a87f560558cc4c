import { parsePeerId } from "#sdk/base/ids.ts";
import type { ManifestMessage } from "#sdk/share/format/messages.ts";

type Part = Extract<ManifestMessage, { readonly type: "listing" }>;

let peers = 0;

/** The other end of a trusted connection, played by the test. */
export function testPeer() {
  /** What the peer was sent. */
  const received: ManifestMessage[] = [];
  const disconnects: { readonly code?: string }[] = [];
  return {
    peer: parsePeerId((++peers).toString(16).padStart(32, "0")),
    received,
    disconnects,
    bufferedBytes: 0,
    sendMessage: (message: ManifestMessage) => void received.push(message),
    disconnect: (error: unknown) => void disconnects.push(error as { readonly code?: string }),
    /** The offsets from which the listing was requested. */
    get asks() {
      return received.flatMap((message) => (message.type === "ask" ? [message.listingFrom] : []));
    },
    get parts() {
      return received.filter((message): message is Part => message.type === "listing");
    },
  };
}
