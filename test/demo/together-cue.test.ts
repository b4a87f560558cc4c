import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { ClockOffset } from "#demo/src/together/video/clock-offset.ts";
import { readCue, secondsAt } from "#demo/src/together/video/cue.ts";
import { type CueRoom, SharedCue, START_DELAY_MS } from "#demo/src/together/video/shared-cue.ts";

const HOUR_MS = 3_600_000;
const DELAY_MS = 100;
const CUE = { turn: 7, by: "x", playing: false, seconds: 5, atMs: 0 };
type Watcher = { id: string; state: { film?: unknown } };

/** Members in virtual time. Each message takes `DELAY_MS`. */
class Party {
  nowMs = 0;
  states = 0;
  readonly guests = new Map<string, Guest>();
  readonly underWay: (() => void)[] = [];

  join(id: string, clock = (ms: number) => ms): Guest {
    const guest = new Guest(this, id, () => clock(this.nowMs));
    this.guests.set(id, guest);
    for (const each of this.guests.values()) each.setState(each.self.state);
    return guest;
  }

  leave({ self }: Guest): void {
    this.guests.delete(self.id);
    for (const guest of this.guests.values()) {
      guest.members.delete(self.id);
      guest.listeners.get("leave")?.(self);
    }
  }

  async pass(seconds: number): Promise<void> {
    for (let ms = 0; ms < seconds * 1000; ms += DELAY_MS) {
      this.nowMs += DELAY_MS;
      for (const arrive of this.underWay.splice(0)) arrive();
      if (this.nowMs % 2000 === 0) for (const { shared } of this.guests.values()) shared.compareClocks();
      await setImmediate();
    }
  }

  assertAllAt(seconds: number): void {
    for (const [id, guest] of this.guests)
      assert.ok(Math.abs(guest.seconds - seconds) < 0.02, `${id} is at ${guest.seconds}, not ${seconds}`);
  }
}

class Guest implements CueRoom {
  readonly self: Watcher;
  readonly members = new Map<string, Watcher>();
  readonly listeners = new Map<string, (member: Watcher) => void>();
  readonly shared: SharedCue;
  readonly #party: Party;
  readonly #now: () => number;
  #answer = (): unknown => undefined;

  constructor(party: Party, id: string, now: () => number) {
    this.#party = party;
    this.#now = now;
    this.self = { id, state: {} };
    this.shared = new SharedCue(this, now, () => {});
  }

  get seconds(): number {
    return secondsAt(this.shared.cue, this.#now(), 7000);
  }

  on(name: string, listener: (member: Watcher) => void): void {
    this.listeners.set(name, listener);
  }

  answer(_: string, handler: () => unknown): void {
    this.#answer = handler;
  }

  setState(state: Watcher["state"]): void {
    this.self.state = state;
    this.#party.states++;
    const member = { ...this.self };
    this.#party.underWay.push(() => {
      for (const other of this.#party.guests.values()) {
        if (other === this || !this.#party.guests.has(member.id)) continue;
        const event = other.members.has(member.id) ? "state" : "join";
        other.members.set(member.id, member);
        other.listeners.get(event)?.(member);
      }
    });
  }

  async ask(to: string): Promise<unknown> {
    const travel = () => new Promise<void>((arrive) => this.#party.underWay.push(arrive));
    await travel();
    const other = this.#party.guests.get(to);
    if (!other) throw new Error("member-left");
    const answer = other.#answer();
    await travel();
    return answer;
  }
}

async function threeWithWrongClocks(): Promise<[Party, Guest, Guest, Guest]> {
  const party = new Party();
  const a = party.join("a", (ms) => ms + HOUR_MS);
  const b = party.join("b", (ms) => ms * 1.0005);
  const c = party.join("c", (ms) => ms * 0.9995 - 1234);
  await party.pass(2);
  return [party, a, b, c];
}

const played = (seconds: number): number => seconds - START_DELAY_MS / 1000;

test("anybody plays, seeks and pauses for all, whatever their clocks say", async () => {
  const [party, a, b, c] = await threeWithWrongClocks();
  a.shared.command(true, 0);
  await party.pass(5);
  party.assertAllAt(played(5));
  c.shared.command(true, 100);
  await party.pass(1);
  party.assertAllAt(played(101));
  b.shared.command(false, b.seconds);
  await party.pass(9);
  party.assertAllAt(played(101));
});

test("commands at the same moment end in one, and then no more states are sent", async () => {
  const [party, a, b, c] = await threeWithWrongClocks();
  b.shared.command(true, 10);
  c.shared.command(false, 20);
  a.shared.command(true, 30);
  await party.pass(0.5);
  const { states } = party;
  await party.pass(1);
  party.assertAllAt(20);
  assert.equal(party.states, states);
});

test("a latecomer catches up after the author has left, and moves nobody", async () => {
  const [party, a] = await threeWithWrongClocks();
  a.shared.command(true, 0);
  await party.pass(3);
  party.leave(a);
  party.join("0", (ms) => ms - HOUR_MS);
  await party.pass(3);
  party.assertAllAt(played(6));
});

test("clocks that run apart keep time with the author, and with each other once it has left", async () => {
  const [party, a, b] = await threeWithWrongClocks();
  a.shared.command(true, 0);
  await party.pass(300);
  party.assertAllAt(played(300));
  party.leave(a);
  await party.pass(300);
  party.assertAllAt(b.seconds);
});

test("the highest turn does not freeze playback", async () => {
  const [party, a, b] = await threeWithWrongClocks();
  b.setState({ film: { ...CUE, turn: 2 ** 32 - 1 } });
  await party.pass(1);
  party.assertAllAt(5);
  a.shared.command(false, 9);
  await party.pass(1);
  party.assertAllAt(9);
});

test("a member whose clock is no number is not followed", async () => {
  const [party, a] = await threeWithWrongClocks();
  const odd = party.join("x");
  odd.answer("clock", () => "noon");
  odd.shared.command(true, 50);
  await party.pass(3);
  assert.equal(a.shared.cue, undefined);
});

test("a cue with a wrong field is none, and further fields are not passed on", () => {
  assert.deepEqual(readCue({ ...CUE, more: 1 }), CUE);
  for (const wrong of [undefined, null, [1], {}, "1".repeat(99), 1e300, -1e300, Number.NaN]) {
    assert.equal(readCue(wrong), undefined);
    for (const field of Object.keys(CUE)) assert.equal(readCue({ ...CUE, [field]: wrong }), undefined, field);
  }
});

test("the quickest round trip gives a clock's offset, until that clock is set", () => {
  const offset = new ClockOffset();
  offset.add(0, 5390, 400);
  offset.add(1000, 6010, 1020);
  offset.add(2000, 7010, 2600);
  assert.equal(offset.aheadMs, 5000);
  offset.add(3000, 3050, 3100);
  assert.equal(offset.aheadMs, 0);
});
