import { createSocket, type Socket } from "node:dgram";
import { Agent } from "node:http";
import { seededRandom } from "@rivulet/sdk/protocol";
import { bindingRequest } from "../../../test/support/signaling/stun-client.ts";
import { type Audience, Viewer } from "./viewer.ts";

const TICK_MS = 5;
/** Chromium repeats its request every 10 s for each of a viewer's 12 connections. */
const STUN_PER_MINUTE = 72;
/** Enough that none reaches `--stun-address-rate`. */
const STUN_SOURCES = 200;

/** Many viewers on one timer, and their STUN requests. */
export class Crowd {
  readonly viewers: Viewer[] = [];
  readonly counts = { segments: 0, inTime: 0, requests: 0, refused: 0, stunSent: 0, stunAnswered: 0 };
  readonly #audience: Audience;
  readonly #stunPorts: readonly number[];
  readonly #phases: number[] = [];
  /** By tick. */
  readonly #due = new Map<number, (() => void)[]>();
  readonly #sources: Socket[];
  readonly #timer = setInterval(() => this.#advance(), TICK_MS);
  readonly #startMs = performance.now();
  #tick = 0;
  #stunOwed = 0;

  constructor(
    stream: Pick<Audience, "ports" | "folder" | "isSigned" | "packager" | "catalogue">,
    stunPorts: readonly number[],
  ) {
    const agent = new Agent({ keepAlive: true, maxSockets: 256 });
    const later = (ms: number, action: () => void) => this.#later(ms, action);
    this.#audience = { ...stream, agent, random: seededRandom(1), counts: this.counts, later };
    this.#stunPorts = stunPorts;
    this.#sources = Array.from({ length: STUN_SOURCES }, (_, n) =>
      createSocket("udp4")
        .on("message", () => this.counts.stunAnswered++)
        .on("error", Boolean)
        .bind(0, `127.0.1.${n + 1}`),
    );
  }

  /** How many are welcomed and in their swarms. */
  get inside(): number {
    return this.viewers.reduce((sum, { isSettled }) => sum + Number(isSettled), 0);
  }

  /** The swarms of watched titles that have a member, and the memberships that the server has accepted and refused. */
  get watched(): Record<"swarms" | "accepted" | "refused", number> {
    const all = this.viewers.flatMap(({ isHolding }) => [...isHolding]);
    const held = all.filter(([, isMember]) => isMember).map(([content]) => content);
    return { swarms: new Set(held).size, accepted: held.length, refused: all.length - held.length };
  }

  arrive(count: number, withinMs: number): void {
    for (let n = 0; n < count; n++)
      this.#later((n / count) * withinMs, () => {
        this.#phases.push(this.#audience.random.next());
        this.viewers.push(new Viewer(this.viewers.length, this.#audience));
      });
  }

  /** Each player reloads the playlist at its own time. */
  play(segment: number): void {
    for (const [n, viewer] of this.viewers.entries())
      this.#later((this.#phases[n] ?? 0) * this.#audience.packager.spreadMs, () => viewer.play(segment));
  }

  leave(): void {
    clearInterval(this.#timer);
    for (const viewer of this.viewers) viewer.leave();
    for (const source of this.#sources) source.close();
    this.#audience.agent.destroy();
  }

  #later(ms: number, action: () => void): void {
    const tick = this.#tick + 1 + Math.floor(ms / TICK_MS);
    const actions = this.#due.get(tick);
    if (actions) actions.push(action);
    else this.#due.set(tick, [action]);
  }

  #advance(): void {
    const request = bindingRequest();
    while (this.#tick < Math.floor((performance.now() - this.#startMs) / TICK_MS)) {
      this.#tick++;
      for (const action of this.#due.get(this.#tick) ?? []) action();
      this.#due.delete(this.#tick);
      this.#stunOwed += (this.viewers.length * STUN_PER_MINUTE * TICK_MS) / 60_000;
    }
    for (; this.#stunOwed >= 1; this.#stunOwed--) {
      const n = this.counts.stunSent++;
      const port = this.#stunPorts[Math.floor(n / STUN_SOURCES) % this.#stunPorts.length];
      this.#sources[n % STUN_SOURCES]?.send(request, port, "127.0.0.1");
    }
  }
}
