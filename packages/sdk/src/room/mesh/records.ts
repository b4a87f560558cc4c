import { equalBytes } from "../../base/bytes.ts";
import { violation } from "../../base/errors.ts";
import { parsePeerId } from "../../base/ids.ts";
import type { Broadcast } from "./broadcast.ts";
import type { Channel } from "./channel.ts";
import type { Network } from "./dialler.ts";
import { type Frame, MAX_NEIGHBOURS, NOTHING, signedBytes } from "./frames.ts";
import type { Roster, Visitor } from "./roster.ts";

interface RecordsParts extends Pick<Network, "keys" | "peer" | "now"> {
  readonly joinedAt: number;
  readonly roster: Roster;
  readonly broadcast: Broadcast;
}

/** Keeps the rosters of all members alike: signs this member's record, checks the others', and passes them on. */
export class Records {
  /** Of this member's newest record. */
  version = 0;
  readonly #parts: RecordsParts;
  /** The records that each neighbour is known to have. */
  readonly #told = new WeakMap<Channel, WeakMap<object, number>>();
  readonly #self: Pick<Visitor, "joinedAt" | "record">;
  /** Settles when this member has a record. */
  signed = Promise.resolve();

  constructor(parts: RecordsParts) {
    this.#parts = parts;
    this.#self = { joinedAt: parts.joinedAt };
    this.sign();
  }

  /** Makes a record of the current neighbours. */
  sign(): void {
    const { keys, peer, roster } = this.#parts;
    const ids = Array.from(roster.neighbours.keys(), ({ id }) => id).slice(0, MAX_NEIGHBOURS);
    const record: Frame<"record"> = {
      type: "record",
      signature: NOTHING,
      author: keys.self.id,
      version: ++this.version,
      keys: keys.self.publicKeys,
      peer,
      start: 0,
      ageMs: 0,
      neighbours: ids.join(""),
    };
    this.signed = this.signed.then(async () => {
      this.#self.record = { ...record, signature: await keys.sign(signedBytes(record)) };
    });
  }

  /** Sends a neighbour the records that it lacks. Those of made-up visitors, to whom no path leads, stop here. */
  tell(neighbour: Visitor, channel: Channel): void {
    const { roster, broadcast, now } = this.#parts;
    const told = this.#toldOf(channel);
    for (const visitor of [this.#self, ...roster.routes.keys()]) {
      const { record, joinedAt } = visitor;
      if (!record || visitor === neighbour || record.version <= (told.get(visitor) ?? 0)) continue;
      told.set(visitor, record.version);
      const start = broadcast.feeds.firstSince(record.author, neighbour.admittedAt ?? neighbour.joinedAt);
      channel.send({ ...record, start, ageMs: now() - joinedAt });
    }
  }

  /**
   * Gives the author of a record that is news.
   * @throws RivuletError `protocol-violation`.
   */
  async receive(channel: Channel, record: Frame<"record">): Promise<Visitor | undefined> {
    const { roster, broadcast, now } = this.#parts;
    const { author, version, neighbours } = record;
    if (author === this.#parts.keys.self.id) return undefined;
    let visitor = roster.visitors.get(author);
    const isNews = () => version > (visitor?.record?.version ?? 0);
    if (isNews()) {
      const joinedAt = now() - record.ageMs;
      // Also for a known visitor: those to whom the record is passed on may have only these keys to go by.
      const keys =
        visitor && equalBytes(visitor.keys.publicKeys, record.keys)
          ? visitor.keys
          : await this.#parts.keys.importMember(record.keys);
      if (neighbours.length > MAX_NEIGHBOURS * author.length) throw violation("a record is too large");
      if (keys?.id !== author || !(await keys.verify(signedBytes(record), record.signature)))
        throw violation("a wrong signature");
      visitor = roster.add({ keys, peer: parsePeerId(record.peer), joinedAt });
    }
    if (!visitor) return undefined;
    const told = this.#toldOf(channel);
    told.set(visitor, Math.max(version, told.get(visitor) ?? 0));
    if (!isNews()) return undefined;
    // One who came later than this member is read from its first entry, which the relay may have missed.
    if (!visitor.record) broadcast.open(visitor, visitor.joinedAt > this.#parts.joinedAt ? 1 : record.start);
    roster.setRecord(visitor, record);
    return visitor;
  }

  #toldOf(channel: Channel): WeakMap<object, number> {
    const told = this.#told.get(channel) ?? new WeakMap<object, number>();
    this.#told.set(channel, told);
    return told;
  }
}
