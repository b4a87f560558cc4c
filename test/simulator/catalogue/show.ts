import { PLAYER_BYTES, scriptMs, showWorld, TAG_BYTES } from "../audience/show.ts";
import type { World } from "../world.ts";
import { Page } from "./page.ts";
import { type Past, Pasts } from "./past.ts";
import { ServiceRequests } from "./service-requests.ts";
import { TitleBytes } from "./title-bytes.ts";
import type { CataloguePlan, TitleVisit } from "./world.ts";

/** A catalogue's viewers in one world, since a viewer's uplink and connections are shared among its titles. */
export class CatalogueShow {
  readonly world: World;
  readonly pages: Page[] = [];
  readonly bytes: TitleBytes;
  readonly service: ServiceRequests;

  constructor(plan: CataloguePlan) {
    this.world = showWorld({ seed: plan.seed, hasPeers: true, hashes: "service" });
    this.bytes = new TitleBytes(this.world);
    const { queue, random } = this.world;
    this.service = new ServiceRequests(queue);
    const pasts = new Pasts(plan);
    for (const visit of plan.visits) {
      // Those who are watching already enter within one segment's time.
      const until =
        visit.joinsAt < 0 ? random.next() * visit.title.recording.ladder.segmentMs : visit.joinsAt;
      if (visit.leavesAt > until) queue.at(until, () => this.#join(visit, pasts.of(visit, until)));
    }
  }

  #join(visit: TitleVisit, past: Past): void {
    const { world, bytes } = this;
    const host = world.join(visit.viewer.host);
    let page: Page | undefined;
    world.queue.after(visit.joinsAt < 0 ? 0 : scriptMs(host, PLAYER_BYTES + TAG_BYTES), () => {
      if (host.hasLeft) return;
      page = new Page({ world, host, visit, past, bytes, service: this.service });
      this.pages.push(page);
    });
    world.queue.at(visit.leavesAt, () => {
      page?.player.stop();
      if (visit.vanishes) world.vanish(host);
      else world.leave(host);
    });
  }
}
