import { type Random, seededRandom } from "#sdk/base/random.ts";
import { second } from "#sdk/base/time.ts";
import { CpuGovernor, type CpuLimit, SLOW_UPLOAD_BYTES_PER_SECOND } from "#sdk/client/cpu/governor.ts";
import { SAMPLE_EVERY_MS, StrainMeter } from "#sdk/client/cpu/strain-meter.ts";
import type { EventQueue } from "../event-queue.ts";
import type { SimTracker } from "../sim-tracker.ts";
import type { SimPlayer } from "../video/player.ts";
import type { Span } from "./measure.ts";
import type { Show } from "./show.ts";

/**
 * A bad time for all viewers at once. Its sizes are assumed.
 *
 * - `slow-peers`: uplinks have a twentieth of their rate.
 * - `starved`: pages run only between long tasks. Their video is too small for the CPU limit.
 * - `starved-hd`: the same with a video that the CPU limit watches, and that drops frames.
 */
export interface Spell extends Span {
  readonly kind: "slow-peers" | "starved" | "starved-hd";
}

const SLOW_SHARE = 1 / 20;
const LONG_TASK_MS = { least: 200, most: 1 * second };
/** Between two of them, the page runs freely for this long. */
const PAUSE_MS = 20;
const CORES = 2;
const FRAMES_PER_SAMPLE = 3;

/** Call before the show runs. Until the spell begins, the show is the same as without it. */
export function addSpell(show: Show, spell: Spell, seed: number): void {
  const { queue, tracker } = show.world;
  const random = seededRandom(seed);
  let reached = 0;
  const reachViewers = (): void => {
    for (const { player, visit } of show.players.slice(reached)) {
      if (spell.kind === "slow-peers") {
        player.host.link.uplink.share = SLOW_SHARE;
        queue.at(spell.untilMs, () => (player.host.link.uplink.share = 1));
      } else {
        const page = new StarvedPage({ queue, tracker, random, player, spell });
        if (spell.kind === "starved-hd") page.limitByCpu(visit.viewer.shares);
      }
    }
    reached = show.players.length;
    if (queue.now + SAMPLE_EVERY_MS < spell.untilMs) queue.after(SAMPLE_EVERY_MS, reachViewers);
  };
  queue.at(spell.fromMs, reachViewers);
}

interface PageParts {
  readonly queue: EventQueue;
  readonly tracker: SimTracker;
  readonly random: Random;
  readonly player: SimPlayer;
  readonly spell: Spell;
}

/** Holds back the engine's inputs, and what the bandwidth estimate observes, until a long task has ended. */
class StarvedPage {
  readonly #parts: PageParts;
  readonly #tasks: (() => void)[] = [];
  #isBlocked = false;
  /** Set while the page has left the tracker. */
  #resume: (() => void) | undefined;

  constructor(parts: PageParts) {
    this.#parts = parts;
    const { host } = parts.player;
    host.intercept = (input) => {
      if (this.#isBlocked) this.#tasks.push(() => host.input(input));
      return this.#isBlocked;
    };
    const { bandwidth } = host;
    for (const name of ["originResponded", "originSent", "originEnded"] as const) {
      const observe = bandwidth[name].bind(bandwidth);
      bandwidth[name] = (value: number = 0) => this.#run(() => observe(value));
    }
    this.#block();
  }

  /** As the client's `cpu` plugin, with its meter and governor. */
  limitByCpu(shares: boolean): void {
    const { queue, player, spell } = this.#parts;
    const [meter, governor] = [new StrainMeter({ hardwareConcurrency: CORES }), new CpuGovernor()];
    const quality = { frames: 0, droppedFrames: 0, hasWaited: false, isInterrupted: false };
    // It has played smoothly before.
    for (let nowMs = queue.now - 3 * second; nowMs < queue.now; nowMs += SAMPLE_EVERY_MS) {
      quality.frames += FRAMES_PER_SAMPLE;
      meter.add({ ...quality, nowMs, bufferMs: player.bufferMs });
    }
    const sample = (): void => {
      if (player.host.hasLeft) return;
      const { now } = queue;
      const before = governor.limit;
      quality.frames += FRAMES_PER_SAMPLE;
      if (now < spell.untilMs) quality.droppedFrames++;
      const strain = meter.add({ ...quality, nowMs: now, bufferMs: player.bufferMs });
      if (strain) governor.strained(strain, now);
      governor.review(now);
      if (governor.limit !== before) this.#enforce(governor.limit, shares);
      queue.after(SAMPLE_EVERY_MS, () => this.#run(sample));
    };
    this.#run(sample);
  }

  #enforce(limit: CpuLimit, shares: boolean): void {
    const { host } = this.#parts.player;
    const isSlow = limit === "slow-uploads";
    host.input({
      type: "upload-allowed",
      allowed: shares && (isSlow || limit === "none"),
      ...(isSlow && { bytesPerSecond: SLOW_UPLOAD_BYTES_PER_SECOND }),
    });
    host.input({ type: "peers-allowed", allowed: limit !== "no-peers" });
    this.#resume?.();
    this.#resume = undefined;
    if (limit !== "no-peers") return;
    this.#resume = this.#parts.tracker.suspend(host.peer);
    for (const { peer } of host.connections.open) host.connections.cut(peer);
  }

  #run(task: () => void): void {
    if (this.#isBlocked) this.#tasks.push(task);
    else task();
  }

  #block(): void {
    const { queue, random, spell } = this.#parts;
    const { least, most } = LONG_TASK_MS;
    this.#isBlocked = true;
    queue.at(Math.min(spell.untilMs, queue.now + least + random.next() * (most - least)), () => {
      this.#isBlocked = false;
      for (const task of this.#tasks.splice(0)) task();
      if (queue.now < spell.untilMs) queue.after(PAUSE_MS, () => this.#block());
    });
  }
}
