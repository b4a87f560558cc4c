import { encodeClientMessage, SIGNAL_VERSION } from "#sdk/protocol/signaling/index.ts";
import { contentNo, dialNo, type Identity, identity } from "../../../test/support/signaling/identities.ts";
import type { Destination } from "./frame-socket.ts";
import { textFrame } from "./frames.ts";
import { LoadPeer } from "./load-peer.ts";
import { SDP } from "./sdp.ts";
import type { Tally } from "./tally.ts";

const COUNTER_DIGITS = 8;
const WANT = 30;

/** A client of our own protocol, which sends `introduce` messages to a partner of its swarm. */
export class RivuletPeer extends LoadPeer {
  readonly work: LoadPeer["work"] = "relays";
  readonly no: number;
  readonly #identity: Identity;
  readonly #swarm: number;
  #introduction: Buffer | undefined;
  #counterAt = 0;
  #count = 0;
  /** The other peer of its pair. */
  readonly #partner: number;

  constructor(no: number, swarm: number, destination: Destination, tally: Tally) {
    super(destination, tally);
    this.no = no;
    this.#swarm = swarm;
    this.#identity = identity(no);
    this.#partner = no ^ 1;
  }

  /** An `introduce` with a new dial id. */
  floodFrame(): Buffer {
    const frame = this.#introduceFrame();
    frame.write((++this.#count).toString(16).padStart(COUNTER_DIGITS, "0"), this.#counterAt, "latin1");
    return frame;
  }

  announceFrame(): Buffer {
    const content = contentNo(this.#swarm);
    return textFrame(encodeClientMessage({ type: "announce", content, want: WANT, complete: false }));
  }

  protected joinFrames(): readonly Buffer[] {
    const hello = encodeClientMessage({ type: "hello", version: SIGNAL_VERSION, ...this.#identity });
    return [textFrame(hello), this.announceFrame()];
  }

  protected readShort({ type, code }: Readonly<Record<string, unknown>>): string {
    switch (type) {
      case "welcome":
        return "";
      case "peers":
        return this.isJoining ? "joined" : "reply";
      case "error":
        return `error: ${String(code)}`;
      default:
        return `unexpected: ${String(type)}`;
    }
  }

  protected complaint({ type, from, content, signal }: Readonly<Record<string, unknown>>) {
    if (type !== "introduce" || content !== contentNo(this.#swarm))
      return "an introduce message of another swarm";
    if (from === this.#identity.peer) return "its own introduce message";
    const isWhole = typeof signal === "object" && signal !== null && "sdp" in signal && signal.sdp === SDP;
    return isWhole ? undefined : "a modified introduce message";
  }

  #introduceFrame(): Buffer {
    if (this.#introduction) return this.#introduction;
    const dial = dialNo(this.no);
    const message = {
      type: "introduce",
      to: identity(this.#partner).peer,
      content: contentNo(this.#swarm),
      dial,
      signal: { type: "offer", sdp: SDP },
    } as const;
    this.#introduction = textFrame(encodeClientMessage(message));
    this.#counterAt = this.#introduction.indexOf(dial) + dial.length - COUNTER_DIGITS;
    return this.#introduction;
  }
}
