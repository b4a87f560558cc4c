import type { ContentId } from "../../base/ids.ts";
import type { EngineEvent } from "../../engine/io.ts";
import type { Tracker, TrackerEvents } from "../../engine/ports.ts";
import type { ReportChannel } from "../../platform/tracker/client.ts";
import type { DiscoveryHooks } from "../../platform/tracker/discovery.ts";
import type { SearchHit } from "../../protocol/network-frame.ts";
import type { NatKind } from "../../protocol/signaling/nat.ts";
import type { UnreachableCause } from "../../protocol/signaling/ping.ts";
import type { RunningEngine } from "../../runtime/running-engine.ts";
import type { OpenWithToken } from "../admission/guarded-tracker.ts";
import type { PlainGet } from "../http.ts";
import type { LiveListing } from "../manifest/lookup.ts";
import type { ManifestFile } from "../manifest/manifest-loader.ts";
import type { PlayedSegment } from "../media/played-segment.ts";
import type { SearchOptions } from "../options.ts";
import type { LoadedSegment, Playback } from "../playback.ts";
import type { Policy, Sharing } from "../policy/sharing.ts";
import type { TabHints } from "../prefetch-hints.ts";
import type { Cause } from "../stats/cause.ts";
import type { OriginLedger, Verdict } from "../stats/ledger.ts";
import type { RivuletStats } from "../stats/statistics.ts";
import type { ManifestSources } from "./manifest-sources.ts";
import type { Manifests, ManifestsPorts } from "./manifests.ts";
import type { OpenContents } from "./open-contents.ts";
import type { ContentHooks, OpenManifest } from "./open-manifest.ts";
import type { SessionContext, SessionParts } from "./session-parts.ts";

/** A feature that the core does not name. Every core has all plugins, so each stays idle where the page does not use it. */
export interface Plugin {
  /** Before the manifest is fetched and the server is dialled. That start may still fail, and be retried. */
  setUp?(context: SessionContext): Hooks | undefined;
  /** When the engine runs. */
  start?(session: PluginSession): Hooks | undefined;
}

/** A running session, as plugins see it. */
export interface PluginSession {
  readonly parts: SessionParts;
  /** Of all plugins. */
  readonly hooks: readonly Hooks[];
  readonly engine: RunningEngine;
  readonly contents: OpenContents;
  /** Those that the page named. */
  readonly manifests: Manifests;
  readonly ledger: OriginLedger;
  readonly sharing: Sharing;
  readonly stats: RivuletStats;
  /** See `Rivulet.keep`. */
  keep(segment: LoadedSegment): Promise<void>;
  /** A further set of manifests, which list nothing for the page. */
  privateManifests(sources: ManifestSources): Manifests;
}

/** What plugins provide to the core, each member by one of them. */
export interface Provided {
  readonly policy: Policy;
  /** Only with the option `authHeaders`. */
  readonly admission?: Pick<ManifestFile, "fetch"> & {
    tracker(open: OpenWithToken, events: TrackerEvents): Tracker;
  };
  /** Not in a page that may only use a TURN relay. */
  readonly nat?: { readonly kind: NatKind | undefined; readonly limitsPairing: boolean };
  readonly follow: (open: OpenManifest) => LiveListing;
  readonly reasons: { judge(cause: Cause): Verdict };
  readonly openParts: ManifestsPorts["openParts"];
  readonly segments: SegmentServer;
  readonly search: (session: PluginSession, words: string, options?: SearchOptions) => Promise<SearchHit[]>;
}

/** Serves and seeds the segments of players. */
export interface SegmentServer {
  /** Undefined for what the player has to fetch itself. The page's manifests have had their time to load. */
  fetch(request: PlainGet & { readonly playback: Playback }): Promise<Response | undefined>;
  keep(segment: LoadedSegment): Promise<void>;
  /** See `Rivulet.seedTrack`. */
  seed(url: string, playback: Playback | undefined): Promise<void>;
  /** True for a stream that has hashes of its own, or may soon. A URL of the page's manifests then resembles it by chance. */
  isDiscovered(url: string, playback: Playback): boolean;
}

export type StoredSegment = Pick<PlayedSegment, "range" | "isPreload"> & { readonly sizeBytes: number };

export interface Hooks extends DiscoveryHooks, ContentHooks, Partial<Provided> {
  /** Discovery waits for it, and the start fails with it. */
  beforeConnect?(parts: Pick<SessionParts, "policy">): Promise<unknown>;
  onNatProbeUrls?(urls: readonly string[] | undefined): void;
  onReportChannel?(channel: ReportChannel): void;
  /** For the hooks of `setUp`: the engine runs. */
  onStart?(session: PluginSession): void;
  onEvent?(event: EngineEvent): void;
  /** A content was opened or closed. The newest comes last. */
  onContents?(all: readonly OpenManifest[]): void;
  /** A player has requested media. `video`: the URL of a playlist, or of a media element's file. */
  onVideo?(video: string, requested: string): void;
  /** A player has requested a segment of this content. */
  onSegment?(content: ContentId): void;
  /** A VOD segment is on disk and in the segment index. */
  onStored?(playlist: string, url: string, segment: StoredSegment): void;
  /** See `Rivulet.stopSeeding`. The playlist is in `stoppedTitles` already. */
  onStopSeeding?(playlist: string): void;
  /** A content has joined its first meeting swarms. */
  onMeeting?(): void;
  /** No manifest of the page lists this URL. `mayBeMedia`: a player may request it, and find it then. */
  onMissed?(url: string, mayBeMedia: boolean): void;
  /** Dials have failed before the page has had any peer. */
  onUnreachable?(cause: UnreachableCause): void;
  /** See `Rivulet.prefetchFor`. */
  onPrefetchHints?(tab: object, hints: TabHints | undefined): void;
  stats?(): Partial<RivuletStats>;
  /** The signaling connection is still open. */
  close?(): void;
}

/** Call it after the step, `setUp` or `start`, that provides this member. */
export function provided<Name extends keyof Provided>(hooks: readonly Hooks[], name: Name): Provided[Name] {
  return hooks.find((hook) => hook[name])?.[name] as Provided[Name];
}
