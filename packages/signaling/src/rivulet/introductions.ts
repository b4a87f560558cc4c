import {
  type IntroduceMessage,
  MAX_SIGNAL_BYTES,
  MAX_SIGNAL_DEPTH,
  type PeerId,
  parseContentId,
  parseDialId,
  parsePeerId,
} from "@rivulet/sdk/protocol";
import { JsonScanner, type JsonVisitor, MALFORMED, NameTable } from "../json/scan.ts";
import { type IntroductionStep, stepOf } from "../monitoring/counts.ts";
import {
  asWireText,
  type ConnectionId,
  joined,
  type Outgoing,
  type Refusal,
  refuse,
  type WireMessage,
  type WirePart,
  wireBytes,
  wireText,
} from "../outgoing.ts";
import type { Entry, ProcessId } from "../ports.ts";
import type { PolicyEnforcer } from "./policy-enforcer.ts";
import type { SessionParts } from "./sessions.ts";
import type { Member } from "./swarm.ts";

/** An `introduce` message as it is relayed: one SDP offer, answer or ICE candidate of a signaling exchange. */
interface Introduction {
  /** A peer id and a content id. They are not checked: any other string names no swarm and no member. */
  readonly to: string;
  readonly content: string;
  readonly dial: string;
  /** The text of the message after the id in `to`. It is the same for the receiver, after the id in `from`. */
  readonly rest: WirePart;
  readonly step: IntroductionStep;
}

interface IntroductionsParts extends SessionParts {
  readonly enforcer: Pick<PolicyEnforcer, "catchUp">;
}

const BEFORE_FROM = wireBytes(`{"type":"introduce","from":"`);

/** Relays SDP offers, answers and ICE candidates between two members of a swarm, in whichever processes they are. */
export class Introductions {
  readonly #parts: IntroductionsParts;

  constructor(parts: IntroductionsParts) {
    this.#parts = parts;
  }

  /** Undefined when the two are not members of one swarm, a policy or a site group keeps them apart, or the receiver is gone. */
  relay(from: PeerId, { to, content, dial, rest, step }: Introduction): Outgoing[] | undefined {
    const { directory, counts, cluster, sessions } = this.#parts;
    const swarm = directory.swarm(content);
    const sender = swarm?.get(from);
    const receiver = swarm?.get(to);
    if (!sender || sender.home !== undefined || !receiver || receiver === sender) return undefined;
    if (!swarm?.mayMeet(sender, receiver)) return undefined;
    if (step === "offer") swarm.dialled(receiver);
    const text = [BEFORE_FROM, asWireText(sender.peer), rest];
    const { home } = receiver;
    if (home === undefined) {
      const connection = sessions.connectionOf(receiver.peer);
      if (connection === undefined) return undefined;
      counts.rivulet.introductions[step]++;
      return this.#deliver(receiver, connection, text);
    }
    if (!cluster.carry(home, { kind: "introduce", from, to, content, dial, text: joined(text) }))
      return undefined;
    counts.rivulet.introductions[step]++;
    return [];
  }

  #deliver(receiver: Member, to: ConnectionId, text: WireMessage): Outgoing[] {
    const message: Outgoing = { type: "send", to, text };
    return receiver.told === "open" ? [message] : [...this.#parts.enforcer.catchUp(receiver.peer), message];
  }

  /** Why `relay` returned undefined. */
  refusal(from: PeerId, { to, content, dial }: IntroduceMessage): Refusal {
    const sender = this.#parts.directory.member(from, content);
    const about = { content, to, dial };
    if (sender && sender.home === undefined) return unknown(about);
    return { code: "not-a-member", message: "Announce the content first.", about };
  }

  /** A payload from another process (`ClusterPort.carry`). The members that it names may have left. */
  carried(home: ProcessId, payload: Entry): Outgoing[] {
    const { directory, sessions, cluster } = this.#parts;
    const to = parsePeerId(payload.to);
    const content = parseContentId(payload.content);
    const dial = parseDialId(payload.dial);
    const from = parsePeerId(payload.from);
    const receiver = sessions.connectionOf(to);
    const member = directory.member(to, content);
    const isHere = receiver !== undefined && member !== undefined && member.home === undefined;
    if (payload.kind === "introduce" && typeof payload.text === "string") {
      // The other process may not know this member's gate or site group yet.
      const sender = directory.member(from, content);
      const isOutsider = sender !== undefined && sender.siteGroup !== member?.siteGroup;
      if (isHere && !isOutsider && directory.swarm(content)?.isOpenTo(member))
        return this.#deliver(member, receiver, asWireText(payload.text));
      cluster.carry(home, { kind: "unknown", from: to, to: from, content, dial });
    }
    if (payload.kind === "unknown" && isHere) return refuse(receiver, unknown({ content, to: from, dial }));
    return [];
  }
}

function unknown(about: NonNullable<Refusal["about"]>): Refusal {
  return { code: "unknown-peer", message: "No other peer in this swarm has that id.", about };
}

/** An introduction that the protocol's decoder has read. */
export function introductionOf({ to, content, dial, signal }: IntroduceMessage): Introduction {
  const rest = wireText(`","content":"${content}","dial":"${dial}","signal":${JSON.stringify(signal)}}`);
  return { to, content, dial, rest, step: stepOf(signal) };
}

/** How the SDK begins an introduction. The signal and a closing brace follow. */
const HEAD = /^\{"type":"introduce","to":"(.{32})","content":"(.{64})","dial":"([0-9a-f]{16})","signal":$/s;
const TO_END = '{"type":"introduce","to":"'.length + 32;
const SIGNAL_START = TO_END + '","content":"","dial":"","signal":'.length + 64 + 16;
const CLOSE_BRACE = 0x7d;

type Context = "signal" | "within";

/** Names that cause prototype pollution in a receiver that merges or clones a signal carelessly. */
const POISONED = new NameTable(["__proto__", "constructor", "prototype"]);
const TYPE = new NameTable(["type"]);
const STEPS = new NameTable(["offer", "answer", "candidate"]);

/**
 * Reads an introduction without parsing its signal, which is most of its bytes. Undefined for every other message, and
 * for an introduction that is wrong or laid out otherwise: the protocol's decoder reads it then, and says what is wrong.
 */
export function scanIntroduction(bytes: Buffer): Introduction | undefined {
  const signalEnd = bytes.length - 1;
  const signalBytes = signalEnd - SIGNAL_START;
  if (signalBytes <= 0 || signalBytes > MAX_SIGNAL_BYTES || bytes[signalEnd] !== CLOSE_BRACE)
    return undefined;
  const [, to, content, dial] = HEAD.exec(bytes.toString("latin1", 0, SIGNAL_START)) ?? [];
  if (!to || !content || !dial) return undefined;
  const signal = new SignalScan(bytes);
  if (signal.scanner.object(SIGNAL_START, "signal", 1) !== signalEnd) return undefined;
  return { to, content, dial, rest: signal.scanner.part(TO_END, bytes.length), step: signal.step };
}

/** Checks a signal's names and depth, and finds its type. */
class SignalScan implements JsonVisitor<Context> {
  readonly #bytes: Buffer;
  readonly scanner: JsonScanner<Context>;
  step: IntroductionStep = "other";

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
    this.scanner = new JsonScanner<Context>(bytes, this);
  }

  member(context: Context, start: number, depth: number): number {
    const { nameStart, nameEnd } = this.scanner;
    if (POISONED.find(this.#bytes, nameStart, nameEnd) !== undefined) return MALFORMED;
    const isType = context === "signal" && TYPE.find(this.#bytes, nameStart, nameEnd) !== undefined;
    const end = this.item(context, start, depth);
    if (isType) this.step = STEPS.findValue(this.#bytes, start, end) ?? "other";
    return end;
  }

  /** A value within the signal, which itself is the first of `MAX_SIGNAL_DEPTH` levels. */
  item(_context: Context, start: number, depth: number): number {
    const isObject = this.scanner.isObject(start);
    if (!isObject && !this.scanner.isArray(start)) return this.scanner.skip(start, depth);
    if (depth > MAX_SIGNAL_DEPTH) return MALFORMED;
    return isObject
      ? this.scanner.object(start, "within", depth)
      : this.scanner.array(start, "within", depth);
  }
}
