import { seededRandom } from "#sdk/base/random.ts";
import { minute, second } from "#sdk/base/time.ts";
import { link, MBIT } from "../scenarios.ts";
import { Site } from "../site.ts";
import type { Ladder } from "../video/playlist.ts";
import { type EventSettings, eventWorld } from "./event-world.ts";
import type { Span } from "./measure.ts";
import type { Programme, ShowPlan } from "./show.ts";
import { changingVisits, stayingVisits, type Viewer } from "./viewers.ts";

/* The fixed worlds of the video scenarios. README.md gives the source of each number. */

/** All that is needed to make a world, as plain data. */
export interface WorldName {
  readonly world: "ideal" | "internet" | "office" | "event";
  readonly event?: EventSettings | undefined;
  readonly programme: ProgrammeName;
  readonly seed: number;
  readonly viewers: number;
  readonly hasPeers: boolean;
  /** For `internet`: the share of all pairs that can connect. */
  readonly pairs?: number;
  /** How long is measured, if not for the usual time. */
  readonly measuredMs?: number;
}

export interface AudienceWorld extends ShowPlan {
  readonly span: Span;
}

const SEGMENT_MS = 4 * second;
const ONE_RENDITION: Ladder = { bytesPerSecond: [1.5 * MBIT], segmentMs: SEGMENT_MS };
export const LADDER: Ladder = { bytesPerSecond: [0.6 * MBIT, 1.2 * MBIT, 2.5 * MBIT], segmentMs: SEGMENT_MS };
const PROGRAMME_MS = 60 * minute;

const PROGRAMMES = {
  vod: { type: "vod", ladder: LADDER, lengthMs: PROGRAMME_MS },
  live: { type: "live", ladder: LADDER, behindMs: 12 * second },
  "low-latency": {
    type: "live",
    ladder: { ...LADDER, segmentMs: second / 2 },
    behindMs: 5 * second,
    partsPerSegment: 8,
  },
} as const satisfies Record<string, Programme>;

export type ProgrammeName = keyof typeof PROGRAMMES;

export function worldOf(name: WorldName): AudienceWorld {
  if (name.world === "event") return eventWorld(name, name.event);
  return { ideal: idealWorld, internet: internetWorld, office: officeWorld }[name.world](name);
}

/** A small audience is watched for longer, so that chance averages out. */
function spanOf({ viewers, programme, measuredMs }: WorldName, fromMs: number): Span {
  const segments = Math.min(100, Math.max(programme === "low-latency" ? 4 : 8, Math.round(3000 / viewers)));
  return { fromMs, untilMs: fromMs + (measuredMs ?? segments * SEGMENT_MS) };
}

/** PeerTube's stress test: everybody is reachable and uploads, on a fast network, and nobody leaves. */
function idealWorld(audience: WorldName): AudienceWorld {
  const viewer: Viewer = { host: { link: link(100, 100, 2.5) }, maxRendition: 0, shares: true };
  const ladder = ONE_RENDITION;
  return {
    ...audience,
    programme:
      audience.programme === "vod"
        ? { ...PROGRAMMES.vod, ladder }
        : { type: "live", ladder, behindMs: 30 * second },
    visits: stayingVisits(seededRandom(audience.seed), Array(audience.viewers).fill(viewer), 1 * minute),
    world: { iceMs: 50 },
    span: spanOf(audience, 64 * second),
  };
}

/** The NATs let 75 % of pairs connect. */
export const PAIRS_BY_NAT = 0.75;

/** A real audience. */
function internetWorld({ pairs = PAIRS_BY_NAT, ...audience }: WorldName): AudienceWorld {
  const span = spanOf(audience, 24 * second);
  const steady = {
    viewers: audience.viewers,
    programmeMs: PROGRAMME_MS,
    joinMs: 8 * second,
    untilMs: span.untilMs,
  };
  return {
    ...audience,
    programme: PROGRAMMES[audience.programme],
    visits: changingVisits(seededRandom(audience.seed), steady),
    world: { pairFailures: 1 - pairs / PAIRS_BY_NAT },
    span,
  };
}

/** Gives every fourth viewer an uplink of 0.3 to 1.8 Mbit/s. */
export function withSlowLinks(world: AudienceWorld): AudienceWorld {
  const uplinks = [37_500, 50_000, 75_000, 110_000, 150_000, 220_000];
  const visits = world.visits.map((visit, at) => {
    const up = uplinks[(at / 4) % uplinks.length];
    const { host } = visit.viewer;
    if (up === undefined || !host.link) return visit;
    const link = { ...host.link, upBytesPerSecond: up, downBytesPerSecond: 4.9 * up };
    return { ...visit, viewer: { ...visit.viewer, host: { ...host, link } } };
  });
  return { ...world, visits };
}

export const SITE_VIEWERS = 150;
export const STREAM_BYTES_PER_SECOND = LADDER.bytesPerSecond.at(-1) as number;

/** A town hall: everybody joins within two minutes, on a LAN behind a link that carries ten streams. */
function officeWorld(audience: WorldName): AudienceWorld {
  const sites = Array.from(
    { length: Math.ceil(audience.viewers / SITE_VIEWERS) },
    (_, at) => new Site(`198.51.100.${at}`, { bytesPerSecond: 10 * STREAM_BYTES_PER_SECOND, latencyMs: 10 }),
  );
  const viewers = Array.from({ length: audience.viewers }, (_, at): Viewer => {
    const site = sites[at % sites.length] as Site;
    const host = {
      link: { ...link(100, 100, 0.5), site },
      nat: "port-restricted",
      network: site.address,
    } as const;
    return { host, maxRendition: 2, shares: true };
  });
  return {
    ...audience,
    programme: PROGRAMMES[audience.programme],
    visits: stayingVisits(seededRandom(audience.seed), viewers, 2 * minute),
    world: { iceMs: 50 },
    span: spanOf(audience, 124 * second),
    sites,
  };
}
