import type { TrialName } from "./trials.ts";

/** A tuning rule of the engine, and how to switch it off. */
export interface Rule {
  readonly name: string;
  /** Relative to `packages/sdk/src/engine/`. */
  readonly file: string;
  /** A unique excerpt of the file. The rule is the expression between « and ». */
  readonly code: string;
  /** That expression's value without the rule. Both are evaluated, so this one must have no side effects. */
  readonly without: string;
  /** The trials in which it helps, cheapest first. */
  readonly trials: readonly TrialName[];
  /** In place of trials, if the rule is for something that they do not model. */
  readonly test?: UnitTest | undefined;
}

/** A test that fails without the rule. */
interface UnitTest {
  /** Relative to `test/sdk/engine/`. */
  readonly file: string;
  readonly name: string;
  /** What the rule is for, and the trials lack. */
  readonly lacking: string;
}

type Row = readonly [
  file: string,
  code: string,
  without: string,
  ...([UnitTest] | [TrialName, ...TrialName[]]),
];

const SEGMENT_DEADLINE = "transfer/segment-deadline.ts";
const SWARM_BANDWIDTH = "../client/bandwidth/swarm-bandwidth.ts";

const STRATEGIES: Record<string, Record<string, Row>> = {
  PiecePicker: {
    "rarest-first": ["transfer/picker.ts", '"file") return «availability» + tie', "0", "leaving-sources"],
    "urgent-first": ["transfer/picker.ts", "«one.dueAt - now < URGENT_MS»", "false", "page"],
    "share-urgent-pieces": ["transfer/peer-plan.ts", "«shared.has(piece)»", "false", "large-pieces"],
    "fastest-peer-first": [
      "transfer/peer-plan.ts",
      "«b.bytesPerSecond - a.bytesPerSecond»",
      "0",
      "mixed-seeders",
    ],
    "skip-late-peers": [
      "transfer/peer-plan.ts",
      "return «peerMs > Math.max(originMs, this.#fallbackAt(one) - context.now)»",
      "false",
      "page",
    ],
    "growing-read-ahead": ["transfer/wants.ts", "«Math.min(windowBytes, open)»", "windowBytes", "crowd"],
    "read-ahead-of-slow-peers": [
      "transfer/transfer.ts",
      "«this.#outrunsPeers(context, sources)»",
      "false",
      {
        lacking: "a fast but distant origin",
        file: "engine.origin.test.ts",
        name: "the read-ahead window opens fully if the origin is distant and the peers are much slower",
      },
    ],
    "rerank-rejected": [
      "transfer/pieces.ts",
      "«download?.senders.size === 0 && !download.pending»",
      "false",
      "kraken",
    ],
    "super-seeding": ["handlers/suggestions.ts", "«served.length < 2»", "true", "kraken"],
    "repeat-suggestions": [
      "handlers/suggestions.ts",
      "«now >= state.requestedAt + SPARE_AFTER_MS || served.some(({ freeRider }) => freeRider)»",
      "false",
      "few-riders",
    ],
    "skip-congested-peers": [
      "handlers/suggestions.ts",
      "«peer.congested && now > peer.lastReadAt + GONE_AFTER_MS»",
      "false",
      {
        lacking: "a peer that stops reading",
        file: "transfer/suggestion-picker.test.ts",
        name: "a peer whose channel stays full gets no more suggestions, and others need not wait for its pieces",
      },
    ],
    "first-suggestion": [
      "transfer/suggestion-picker.ts",
      "«!this.#hasHadSuggestion.has(one.peer)»",
      "false",
      "kraken",
    ],
    "remember-declined": [
      "transfer/suggestion-picker.ts",
      '«one?.lacks(piece) && suggestion.state === "open"»',
      "false",
      "slow-receivers",
    ],
  },
  OriginFallback: {
    "measured-lead": [
      "transfer/origin-needs.ts",
      "«Math.max(options.originLeadMs, responseMs)»",
      "options.originLeadMs",
      "slow-origin",
    ],
    "wait-for-late-peer": [
      "transfer/origin-needs.ts",
      "«one.window.isMeasured && unclaimed.has(one.window)»",
      "false",
      "lossy-page",
    ],
    "skip-hopeless-wait": [
      "transfer/origin-needs.ts",
      "«!sources.deliversWithin(piece, one.latestAt - windowLeadMs - now)»",
      "false",
      "page",
    ],
    "cancel-duplicate": ["transfer/origin-needs.ts", "«sources.yields(piece)»", "false", "together"],
    "coalesce-ranges": ["transfer/origin-needs.ts", "«(late || one.window.isMeasured)»", "false", "page"],
    "idle-takeover": ["transfer/origin-needs.ts", "(«idleSince» ??", "undefined", "paused-readers"],
    "short-ranges": ["transfer/origin-runs.ts", "if (!«isMeasured») return", "false", "page"],
    "break-even-ranges": [
      "transfer/origin-runs.ts",
      "«now > since + PEERS_START_MS»",
      "false",
      "slow-peer-page",
    ],
    "room-for-dials": [
      "transfer/origin-needs.ts",
      "«leavesRoomForDials(input, one)»",
      "false",
      {
        lacking: "handshakes that wait in the downlink's queue",
        file: "engine.origin.test.ts",
        name: "a large file begins with a short range while a peer is connecting, and with one request otherwise",
      },
    ],
    "finish-short-rest": [
      "transfer/origin-plan.ts",
      "«hasShortRest(input, fetch)»",
      "false",
      {
        lacking: "a peer that connects near the end of a fast download",
        file: "engine.origin.test.ts",
        name: "a peer that connects during a long origin request takes over a long rest, but not a short one",
      },
    ],
    "long-ranges-when-far": [
      "transfer/origin-runs.ts",
      "«responseMs > FAR_ORIGIN_MS»",
      "false",
      {
        lacking: "a fast but distant origin",
        file: "engine.origin.test.ts",
        name: "beside a peer, a near origin gets short ranges, and a distant one long ranges",
      },
    ],
    "expected-segments": [
      "transfer/piece-sources.ts",
      "«this.#context.now < this.expectedUntil(piece)»",
      "false",
      "live",
    ],
    "origin-fetchers": ["handlers/planning.ts", "«withOrigin && !transfer.wants.playing»", "false", "crowd"],
    "slow-fetcher-opt-out": [
      "handlers/gossip.ts",
      "«isSlow && isFull»",
      "false",
      {
        lacking: "a crowd much larger than the set of origin fetchers",
        file: "swarm/origin-fetchers.opt-out.test.ts",
        name: "a peer with a slow uplink opts out of the origin fetchers, but only if there are enough others",
      },
    ],
    "roster-deltas": ["handlers/gossip.ts", "«open.fetchers?.fresh»", "false", "sudden-crowd"],
    "split-live-segments": ["transfer/expected-blocks.ts", "«geometry.isBroadcast» &&", "false", "lossy-cdn"],
    "relays-first": [SEGMENT_DEADLINE, "1 + «partCopies(segment, audience)» / 2", "0", "low-latency"],
    "correct-lateness": [
      "../client/media/segment-history.ts",
      "«LATENESS_WEIGHT» * this",
      "0",
      {
        lacking: "a busy CPU that delays a segment between the engine and the player",
        file: "../client/media/segment-history.test.ts",
        name: "after a segment that waited and came late the next ones do not wait, until that has faded",
      },
    ],
    "floor-credit": ["../client/media/buffer-floor.ts", "floorMs + «this.#creditMs»,", "0", "lossy-cdn"],
    "turns-by-uplink": ["transfer/turns.ts", "Math.max(0, «uplinkWaitMs(turn)»)", "0", "evening"],
    "fetch-at-publication": ["handlers/turns.ts", "wants.ahead = «resource»;", "undefined", "evening"],
    "early-shortfall": ["transfer/live-plan.ts", "if (!«context.uploads» ||", "false", "distant-evening"],
    "spread-takeovers": [SEGMENT_DEADLINE, "«delay» * TAKEOVER_SEGMENTS", "0", "rush"],
    "collision-backoff": ["handlers/turns.ts", "«backoff» * timing", "0", "few-parts"],
    "full-live-buffer": [SEGMENT_DEADLINE, "&& «!isAtTarget»", "true", "short-evening"],
    "finish-before-abandon": [SEGMENT_DEADLINE, "Math.min(«MAX_OVERRUN_MS»", "0", "starved-event"],
    "suspect-own-link": [SEGMENT_DEADLINE, "«originMs > ORIGIN_MARGIN * peersMs»", "true", "tight-links"],
    "join-with-buffer": [SEGMENT_DEADLINE, "«dueInMs > MIN_JOINING_BUFFER_MS»", "true", "short-evening"],
    "spare-full-origin": [SEGMENT_DEADLINE, "if («isOriginBehind»)", "false", "event"],
    "peers-before-full-origin": [
      "transfer/peer-plan.ts",
      "if («window.peersFirstMs»)",
      "undefined",
      "small-rush",
    ],
    "connect-first": [SEGMENT_DEADLINE, "«segment.count < JOINING_SEGMENTS»", "false", "rush"],
    "large-audience-waits": [SEGMENT_DEADLINE, 'Ms: «audience.size === "small"»', "true", "small-rush"],
    "no-floor-in-rush": [SEGMENT_DEADLINE, "«watchedMs < RUSH_MS»", "false", "dense-rush"],
    "await-expecting": [SEGMENT_DEADLINE, "«MAX_TURNS_MS»,", "0", "low-latency"],
    "buffer-before-engine": ["../client/deadlines.ts", "return «ENGINE_MARGIN» *", "0", "event"],
  },
  BandwidthEstimate: {
    "count-peers": [SWARM_BANDWIDTH, "«this.isSharing(now)» ?", "false", "event"],
    "count-uploads": [SWARM_BANDWIDTH, "«this.#uploads.bytesPerSecond»", "0", "event"],
    "swarm-headroom": [SWARM_BANDWIDTH, "«HEADROOM» * rate", "1", "event"],
    "retry-peers": [SWARM_BANDWIDTH, "«isStale» ?", "false", "spell-event"],
    "late-ceiling": [SWARM_BANDWIDTH, "if («isLate») return", "false", "starved-event"],
    "ceiling-backoff": [SWARM_BANDWIDTH, "«BACKOFF» * doublingMs", "1", "starved-event"],
    "buffer-before-try": [
      "../client/bandwidth/headroom.ts",
      "«dueInMs >= MIN_TRY_BUFFER_MS»",
      "true",
      "low-latency-crowd",
    ],
    "count-whole-downlink": [
      "../client/bandwidth/bandwidth-estimator.ts",
      "Math.min(«this.originAlone», this.#proven)",
      "0",
      "live-traces",
    ],
    "follow-drops": [
      "../client/bandwidth/sending-rate.ts",
      "«isDrop» ?",
      "false",
      {
        lacking: "a downlink that collapses",
        file: "../client/bandwidth/bandwidth-estimator.test.ts",
        name: "the estimate follows a sharp drop within a second",
      },
    ],
  },
  RequestWindow: {
    "request-pacing": [
      "peers/request-window.ts",
      "if («this.#bytesPerSecond > 0»)",
      "false",
      {
        lacking: "real SCTP, which takes seconds to recover from a burst of drops",
        file: "peers/request-window.test.ts",
        name: "after a pause the window is not requested in one burst, and pacing gives the time of the next chunk",
      },
    ],
    "fast-growth": ["peers/request-window.ts", "«GROWTH_BYTES - 2 * this.#queuedBytes»", "0", "channel"],
    "small-chunks": [
      "peers/request-window.ts",
      "return «Math.min(bytes, chunkBytes)»",
      "chunkBytes",
      "channel",
    ],
    "large-video-chunks": [
      "peers/request-window.ts",
      "«this.isForVideo» ?",
      "false",
      {
        lacking: "the CPU time of a chunk",
        file: "peers/request-window.test.ts",
        name: "a video's chunks are larger than a file's on the same path",
      },
    ],
    "burst-allowance": [
      "peers/request-window.ts",
      "«gapMs <= BURST_GAP_MS»",
      "false",
      {
        lacking: "busy threads",
        file: "peers/request-window.test.ts",
        name: "a busy thread that sees responses in batches is not taken for a queue",
      },
    ],
    "stripe-minimum": [
      "peers/request-window.ts",
      "«this.stripes > 0»",
      "false",
      {
        lacking: "striped connections",
        file: "peers/request-pipeline.test.ts",
        name: "each connection of a striped peer may have three small chunks pending, until the stripes are gone",
      },
    ],
    "allow-for-origin-bursts": ["handlers/planning.ts", "«isShared» ? BEHIND", "false", "page"],
    "retry-only-source": [
      "handlers/planning.ts",
      "«peer.pipeline.snubbed» && peer.remote",
      "false",
      {
        lacking: "an only source that pauses",
        file: "engine.origin.test.ts",
        name: "a snubbed peer is retried within a second without an origin, but not with one",
      },
    ],
    "busy-limit": [
      "peers/request-pipeline.ts",
      "«Math.max(1, this.#requests.size)»",
      "this.#queueLimit",
      "kraken",
    ],
    "patient-snub": [
      "peers/request-pipeline.ts",
      "«Math.max(snubAfterMs, SNUB_GAPS * this.#gapMs)»",
      "snubAfterMs",
      "slow-seeder",
    ],
    "forgive-sleepers": [
      "peers/request-pipeline.ts",
      "«!this.#mayForgive»",
      "true",
      {
        lacking: "sleep",
        file: "engine.waking.test.ts",
        name: "a peer that was silent because it slept gets new requests when it is back, once until it delivers",
      },
    ],
  },
  UplinkPacer: {
    "upload-pacing": ["peers/uplink.ts", "«epoch.minDelayMs > QUEUE_MS»", "false", "short-evening"],
    "tolerate-far-peers": ["handlers/uplink-probes.ts", "- «toleratedMs»;", "0", "lossy-cdn"],
    "follow-longer-route": [
      "handlers/uplink-probes.ts",
      "«uplink.isDelayForeign»",
      "false",
      {
        lacking: "a route that changes",
        file: "handlers/uplink-probes.test.ts",
        name: "late pongs slow uploads down, but not for good if the round trip has simply become longer",
      },
    ],
    "remember-peak": [
      "peers/uplink.ts",
      "«this.#peak * 2 ** (-elapsedMs / PEAK_HALF_LIFE_MS)»",
      "0",
      "evening",
    ],
  },
  Choker: {
    "non-reciprocating-last": ["peers/peer.ts", "«this.choked && this.sentInterest»", "false", "riders"],
    "furthest-behind-first": ["peers/upload-queue.ts", "0) + «piecesAhead»", "0", "kraken"],
    "load-shedding": ["handlers/uploads.ts", "«waiting <= 2»", "true", "kraken"],
    "yield-between-requests": ["handlers/uploads.ts", "«yieldsUntil > now»", "false", "long-few-riders"],
    "free-rider-pause": ["handlers/uploads.ts", "«servedAt + CONTRIBUTOR_PAUSE_MS - now»", "0", "few-riders"],
    "track-forwarding": ["handlers/uploads.ts", "if («isOnly» &&", "false", "long-riders"],
    "extra-slots-for-idle": ["handlers/uploads.ts", "options.uploadSlots + «idle»", "0", "crowd"],
  },
  DialPolicy: {
    "dial-ramp": ["handlers/contents.ts", "dialRamp: «origin» ?", "true", "large-kraken"],
    "seeders-first": [
      "swarm/membership.ts",
      "«Number(mayServe(b)) - Number(mayServe(a))»",
      "0",
      "idle-visitors",
    ],
    "first-segment-first": [
      "handlers/segments.ts",
      "open) && «hasLateSegment(open, now)»",
      "false",
      "first-frame",
    ],
    "quick-redial": [
      "swarm/membership.ts",
      "«lost» ? FIRST_BACKOFF_MS",
      "false",
      {
        lacking: "a connection that breaks while both peers stay",
        file: "engine.policies.test.ts",
        name: "a lost connection is redialled immediately, unless its peer left",
      },
    ],
    "seek-sources": ["handlers/signaling.ts", "if («open.viewing») dialSources", "undefined", "vod-audience"],
    "few-random-peers": [
      "handlers/signaling.ts",
      "«Math.min(target, RANDOM_SLOTS)»",
      "target",
      "vod-audience",
    ],
    "leave-slots-free": [
      "handlers/signaling.ts",
      '«open && liveAudienceSize(state, open) === "large"»',
      "false",
      "live-audience",
    ],
    "own-track-first": ["handlers/signaling.ts", "if («skipsTitle»)", "false", "hd-mixed"],
    "abandon-failing-dials": ["handlers/signaling.ts", "now - «FAILING_DIAL_MS»", "Infinity", "strict-nat"],
    "drop-unused-peers": ["handlers/video.ts", "if («peer») disconnect", "undefined", "long-vod"],
    "forget-sources-on-switch": [
      "handlers/video.ts",
      "«open.playing?.track !== playing.track»",
      "false",
      "switching",
    ],
  },
};

export const RULES: readonly Rule[] = Object.entries(STRATEGIES).flatMap(([strategy, rows]) =>
  Object.entries(rows).map(([name, [file, code, without, ...evidence]]) => ({
    name: `${strategy}.${name}`,
    file,
    code,
    without,
    trials: evidence.filter((one) => typeof one === "string"),
    test: evidence.find((one) => typeof one !== "string"),
  })),
);

/** The rules of a comma-separated list of strategies and rules. A rule's strategy may be left out. */
export function rulesNamed(list: string): Rule[] {
  return list.split(",").flatMap((word) => {
    const found = RULES.filter(({ name }) => name === word || name.split(".").includes(word));
    if (found.length === 0) throw new Error(`Unknown rule ${word}. See test/simulator/ablation/rules.ts.`);
    return found;
  });
}
