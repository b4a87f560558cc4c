import { second } from "../base/time.ts";
import { BanList } from "../engine/swarm/membership.ts";
import { MAX_NEIGHBOURS, type Purpose, type Routed } from "../protocol/network-frame.ts";
import type { Dials } from "./dials.ts";
import type { Entrance } from "./bootstrap.ts";
import type { Link, Links, Wire } from "./connections.ts";
import { around, clockwise, distance, placeAt, pointOf, type Spot, spotOf } from "./node-ids.ts";
import type { Place } from "./ports.ts";
import { type Router, wayBack } from "./router.ts";

/** Links to the next members on either side. */
const NEAR = 2;
/** Shortcuts that a member makes, and those that it takes from others. */
const OWN_SHORTCUTS = 2;
const TAKEN_SHORTCUTS = 4;
const PAGE_LINKS = 12;
const SUPER_PEER_LINKS = 400;
/** A place whose link ended or failed is left alone for this time. */
const AVOID_MS = 30 * second;
/** Asking others for one's own place finds neighbours that no link tells of, and so joins rings that have parted. */
const LOCATE_EVERY_MS = 30 * second;
/** Changes within this time are answered, and told, together. */
const PLAN_EVERY_MS = 2 * second;
const SOON_MS = 2 * second;
/** The pause after dials that all failed grows to this: behind some routers no other page is reached. */
const LONGEST_REST_MS = 300 * second;
const FAILURES_BEFORE_REST = 6;

interface RingParts {
  readonly wire: Wire;
  readonly links: Links;
  readonly router: Router;
  readonly dials: Dials;
  readonly entrance: Entrance;
  readonly isSuperPeer: boolean;
}

interface Known extends Spot {
  readonly route: readonly Place[];
}

/**
 * Decides which links to have: the next members on the ring, and shortcuts drawn so that each doubling of the distance
 * is equally likely (Symphony: Manku, Bawa and Raghavan, 2003). A guest has only its way in.
 */
export class Ring {
  readonly #parts: RingParts;
  readonly #point: number;
  readonly #avoided = new BanList();
  /** True for those that we made. */
  readonly #shortcuts = new Map<Place, boolean>();
  #state: "guest" | "locating" | "joining" | "member";
  /** Who stood around our place when we last asked. */
  #located: readonly Known[] = [];
  #locating = { request: 0, nextAt: 0 };
  #drawing = { request: 0, nextAt: 0, pauseMs: SOON_MS };
  #failures = 0;
  #restUntil = 0;
  #told = "";
  #planAt = 0;

  constructor(parts: RingParts) {
    this.#parts = parts;
    this.#point = pointOf(parts.wire.place);
    this.#state = parts.isSuperPeer ? "member" : "guest";
  }

  get isMember(): boolean {
    return this.#state === "member";
  }

  opened(place: Place): void {
    const { dials, links, isSuperPeer } = this.#parts;
    const dial = dials.all.get(place);
    dials.all.delete(place);
    if (dial) this.#failures = 0;
    if (dial?.purpose === "far") this.#shortcuts.set(place, dial.ours);
    if (links.all.size >= (isSuperPeer ? SUPER_PEER_LINKS : PAGE_LINKS)) this.#makeRoom();
  }

  ended(place: Place): void {
    const { wire, dials } = this.#parts;
    const now = wire.now();
    if (dials.all.get(place)?.ours && ++this.#failures >= FAILURES_BEFORE_REST)
      this.#restUntil =
        now + Math.min(LONGEST_REST_MS, second * 2 ** (this.#failures - FAILURES_BEFORE_REST));
    else if (!dials.all.has(place) && !this.#shortcuts.has(place))
      this.#locating.nextAt = Math.min(this.#locating.nextAt, now + SOON_MS);
    dials.all.delete(place);
    this.#shortcuts.delete(place);
    this.#avoided.add(place, now + AVOID_MS);
  }

  /** Says whether we are a member, and whom we are linked with. */
  tell(link: Link, places = this.#neighbours(this.#point)): void {
    this.#parts.links.send(link, {
      type: "neighbours",
      handle: 0,
      request: 0,
      member: this.isMember,
      places,
    });
  }

  isWelcome(place: Place, purpose: Purpose): boolean {
    if (this.#state === "guest" || this.#isEngaged(place)) return false;
    if (purpose === "far") return this.#countShortcuts(false) < TAKEN_SHORTCUTS;
    // One more than we would dial, since the other may not reach one who stands between us.
    const spot = spotOf(place);
    return around(this.#point, [spot, ...this.#parts.links.members], NEAR + 1).includes(spot);
  }

  onLocate(frame: Routed<"locate">): void {
    if (frame.path.length > 0)
      this.#parts.router.answer(frame, {
        type: "located",
        hasRoom: this.#countShortcuts(false) < TAKEN_SHORTCUTS,
        places: this.#neighbours(pointOf(frame.to), NEAR + 1),
      });
  }

  onLocated(frame: Routed<"located">): void {
    const {
      request,
      places,
      path: [from],
    } = frame;
    if (!from || this.#state === "guest") return;
    const route = wayBack(frame);
    if (request === this.#locating.request) {
      const others = places.map((place) => ({ ...spotOf(place), route: [...route, from] }));
      this.#located = [{ ...spotOf(from), route }, ...others];
      if (this.#state === "locating") this.#state = "joining";
    } else if (
      request === this.#drawing.request &&
      frame.hasRoom &&
      !this.#isEngaged(from) &&
      !this.#isAvoided(from)
    ) {
      this.#drawing = { request: -1, nextAt: 0, pauseMs: SOON_MS };
      this.#parts.dials.dial(from, "far", route);
    }
  }

  /** `mayJoin`: this peer may work for others. */
  tick(now: number, mayJoin: boolean): void {
    const { links, isSuperPeer } = this.#parts;
    if (now < this.#planAt || (this.#state === "guest" && !mayJoin)) return;
    const { members } = links;
    if (!isSuperPeer && (!mayJoin || members.length === 0)) this.#withdraw(members);
    else if (members.length > 0) {
      if (this.#state === "guest") this.#state = "locating";
      this.#locate(now, members);
      if (this.#state !== "locating" && now >= this.#restUntil) {
        this.#linkNear(members);
        if (this.isMember) this.#drawShortcut(now, members);
      }
    }
    const places = this.#neighbours(this.#point);
    const told = `${this.isMember}${places}`;
    if (told !== this.#told)
      for (const link of links.all.values()) if (link.isMember || !isSuperPeer) this.tell(link, places);
    this.#told = told;
    if (this.isMember) this.#planAt = now + PLAN_EVERY_MS;
  }

  /** Becomes a guest of the two oldest links. */
  #withdraw(members: readonly Link[]): void {
    if (this.#state === "guest") return;
    const { links, dials } = this.#parts;
    this.#state = "guest";
    this.#locating.nextAt = 0;
    const kept = members.slice(0, 2).map(({ place }) => place);
    for (const place of [...links.all.keys(), ...dials.all.keys()])
      if (!kept.includes(place)) links.hangUp(place, "full");
  }

  #locate(now: number, members: readonly Link[]): void {
    const { wire, router } = this.#parts;
    if (now < this.#locating.nextAt) return;
    const request = router.newRequest();
    this.#locating = { request, nextAt: now + (this.#state === "locating" ? 2 * SOON_MS : LOCATE_EVERY_MS) };
    const first = members[wire.random.below(members.length)] as Link;
    router.send(wire.place, { type: "locate" }, { request, route: [first.place] });
  }

  #linkNear(members: readonly Link[]): void {
    const { wire, links, dials } = this.#parts;
    const known = new Map<Place, Known>();
    const near = around(
      this.#point,
      members.filter(({ isLate }) => !isLate),
      NEAR,
    );
    for (const { place, point } of near) known.set(place, { place, point, route: [] });
    const isBetween = between(near);
    const consider = (one: Known) => {
      if (one.place !== wire.place && !known.has(one.place) && !this.#isAvoided(one.place))
        known.set(one.place, one);
    };
    for (const { place, neighbours, points } of members)
      points.forEach((point, at) => {
        if (isBetween(point)) consider({ place: neighbours[at] as Place, point, route: [place] });
      });
    for (const one of this.#located) consider(one);
    for (const { place, route } of around(this.#point, known.values(), NEAR)) {
      if (links.all.has(place)) this.#state = "member";
      else if (!this.#isEngaged(place)) dials.dial(place, "near", route);
    }
    // A member hears of its surroundings from its links, which know who has left since.
    if (this.isMember) this.#located = [];
  }

  #drawShortcut(now: number, members: readonly Link[]): void {
    const { wire, router } = this.#parts;
    const { nextAt, pauseMs } = this.#drawing;
    if (now < nextAt || this.#countShortcuts(true) >= OWN_SHORTCUTS) return;
    // How far the near links reach tells how many members there are.
    const reaches = around(this.#point, members, NEAR).map(({ point }) => distance(point, this.#point));
    const least = 2 * (reaches.sort((a, b) => a - b)[reaches.length >> 1] ?? 0);
    const length = (least ** wire.random.next() / 2) * (wire.random.below(2) ? 1 : -1);
    const request = router.newRequest();
    // In a small ring most draws meet somebody who is linked already.
    this.#drawing = { request, nextAt: now + pauseMs, pauseMs: Math.min(LOCATE_EVERY_MS, 1.5 * pauseMs) };
    router.send(placeAt(this.#point + length), { type: "locate" }, { request });
  }

  /** Ends the oldest link of those that are missed least. */
  #makeRoom(): void {
    const { links } = this.#parts;
    const near = around(this.#point, links.members, NEAR);
    // A guest has no other way in, and a member has.
    const worth = (link: Link) =>
      near.includes(link) ? 3 : this.#shortcuts.has(link.place) ? 2 : Number(!link.isMember);
    const least = [...links.all.values()].reduce((one, other) => (worth(other) < worth(one) ? other : one));
    links.hangUp(least.place, "full");
  }

  #neighbours(point: number, count = MAX_NEIGHBOURS / 2): Place[] {
    if (!this.isMember) return [];
    const members = this.#parts.links.members.filter(({ isLate }) => !isLate);
    return around(point, members, count).map(({ place }) => place);
  }

  #countShortcuts(ours: boolean): number {
    const dialled = [...this.#parts.dials.all.values()].filter(
      (dial) => dial.purpose === "far" && dial.ours === ours,
    );
    return dialled.length + [...this.#shortcuts.values()].filter((isOurs) => isOurs === ours).length;
  }

  #isEngaged(place: Place): boolean {
    const { wire, links, dials, entrance } = this.#parts;
    return place === wire.place || links.all.has(place) || dials.all.has(place) || entrance.isDialling(place);
  }

  #isAvoided(place: Place): boolean {
    return this.#avoided.has(place, this.#parts.wire.now());
  }
}

/** Whether a point lies within the reach of the near links, as `around` gives them. */
function between(near: readonly Spot[]): (point: number) => boolean {
  const [ahead, behind] = [near[NEAR - 1], near[NEAR]];
  if (!ahead || !behind || near.length < 2 * NEAR) return () => true;
  const width = clockwise(behind.point, ahead.point);
  return (point) => clockwise(behind.point, point) < width;
}
