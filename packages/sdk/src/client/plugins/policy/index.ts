import type { ContentId } from "../../../base/ids.ts";
import { second } from "../../../base/time.ts";
import type { Announcement } from "../../../engine/io.ts";
import type { Tracker, TrackerEvents } from "../../../engine/ports.ts";
import { isOffer, REFUSE } from "../../../engine/signals.ts";
import type { UnreachableCause } from "../../../protocol/signaling/ping.ts";
import type { SitePolicy } from "../../../protocol/signaling/policy.ts";
import type { PagePolicy } from "./page-policy.ts";

/**
 * After a change of policy all pages announce together, and the first are told of nobody. So they announce again after
 * this time, in which every engine has reported that it uploads again.
 */
const SETTLE_MS = 12 * second;

/** After a restart the server's swarms fill again. Until then a low count must not close a page's connections. */
const REFILL_MS = 15 * second;

interface PolicyTrackerParts {
  readonly policy: PagePolicy;
  readonly open: (events: TrackerEvents) => Tracker;
  readonly now: () => number;
}

/**
 * The signaling server as the site's policy lets a page use it. The socket stays open whatever the policy says, for the
 * next one, which this passes to the `PagePolicy` together with the swarms' sizes.
 */
export class PolicyTracker implements Tracker {
  readonly #policy: PagePolicy;
  readonly #now: () => number;
  readonly #events: TrackerEvents;
  readonly #server: Tracker;
  /** The engine's last announces, whether they were sent or not. */
  readonly #announced = new Map<ContentId, Announcement>();
  #hasBeenUp = false;
  #settledAt = Number.NEGATIVE_INFINITY;
  #refilledAt = Number.NEGATIVE_INFINITY;

  constructor({ policy, open, now }: PolicyTrackerParts, events: TrackerEvents) {
    this.#policy = policy;
    this.#now = now;
    this.#events = events;
    const giveUp = () => {
      policy.audience.expectNoResponse();
      policy.review();
    };
    this.#server = open({
      ...events,
      onPolicy: (site) => this.#onPolicy(site),
      onPeers: (...response) => this.#onPeers(...response),
      onIntroduction: (message) => this.#onIntroduction(message),
      onUp: () => {
        if (this.#hasBeenUp) this.#refilledAt = now() + REFILL_MS;
        this.#hasBeenUp = true;
        events.onUp();
      },
      onDown: () => {
        giveUp();
        events.onDown();
      },
      onRefused: (error) => {
        giveUp();
        events.onRefused(error);
      },
    });
  }

  announce(swarm: ContentId, announcement: Announcement): void {
    this.#announced.set(swarm, announcement);
    const policy = this.#policy;
    if (!policy.announces) return;
    policy.audience.announced(swarm);
    this.#server.announce(swarm, {
      ...announcement,
      // The server lists a peer without free slots to nobody.
      ...(!policy.seeds && { free: 0, complete: false }),
      ...(policy.group === "dry-run" && { want: 0 }),
    });
  }

  leave(swarm: ContentId): void {
    this.#announced.delete(swarm);
    this.#leave(swarm);
    this.#policy.review();
  }

  introduce(message: Parameters<Tracker["introduce"]>[0]): void {
    // An engine in a worker may have sent a signal before it learned of the policy.
    if (this.#policy.connects) this.#server.introduce(message);
  }

  check(): void {
    this.#server.check?.();
  }

  reportUnreachable(cause: UnreachableCause): void {
    this.#server.reportUnreachable?.(cause);
  }

  close(): void {
    this.#server.close();
    for (const swarm of this.#announced.keys()) this.#policy.audience.left(swarm);
  }

  #leave(swarm: ContentId): void {
    this.#policy.audience.left(swarm);
    this.#server.leave(swarm);
  }

  /** That of a welcome comes before the announces are sent, so a page that may not announce is never listed. */
  #onPolicy(site: SitePolicy): void {
    if (!this.#policy.adopt(site)) return;
    if (this.#hasBeenUp) this.#settledAt = this.#now() + SETTLE_MS;
    for (const [swarm, announcement] of [...this.#announced]) {
      if (this.#policy.announces) this.announce(swarm, announcement);
      else this.#leave(swarm);
    }
    this.#policy.review();
  }

  #onPeers(...[swarm, candidates, intervalMs, count]: Parameters<TrackerEvents["onPeers"]>): void {
    const policy = this.#policy;
    const members = count ?? 1;
    const [now, before] = [this.#now(), policy.audience.of(swarm)];
    const { minViewers } = policy.site;
    const isRefilling = now < this.#refilledAt && members < minViewers && before >= minViewers;
    policy.audience.counted(swarm, isRefilling ? before : members);
    policy.review();
    const settlesInMs = (isRefilling ? this.#refilledAt : this.#settledAt) - now;
    this.#events.onPeers(
      swarm,
      policy.admits(swarm) ? candidates : [],
      settlesInMs > 0 ? Math.min(intervalMs, settlesInMs) : intervalMs,
      count,
    );
  }

  #onIntroduction(message: Parameters<TrackerEvents["onIntroduction"]>[0]): void {
    const { from, content, dial, signal } = message;
    const policy = this.#policy;
    if (!policy.announces) return;
    // A refusal has no address, and spares the other side a timeout that it would blame on its network.
    if (isOffer(signal) && !(policy.seeds && policy.admits(content)))
      this.#server.introduce({ to: from, content, dial, signal: REFUSE });
    else if (policy.connects) this.#events.onIntroduction(message);
  }
}
