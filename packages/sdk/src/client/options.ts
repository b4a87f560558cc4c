import { MIB } from "../base/bytes.ts";
import {
  DEFAULT_BATTERY_POLICY,
  DEFAULT_DATA_POLICY,
  DEFAULT_PRIVACY_POLICY,
} from "../platform/conditions.ts";
import { DEFAULT_MEMORY_BYTES, DEFAULT_QUOTA_BYTES } from "../platform/store/limits.ts";

/** See docs/reference/options.md. */
export interface RivuletOptions {
  // Connection
  /** The signaling server, a `ws:` or `wss:` URL. Required without `superPeers`. */
  readonly signal: string;
  /** The hash manifest's URL, or `ipfs://CID`. Its paths are relative to its URL after redirects. HLS and DASH need none. */
  readonly manifest?: string;
  /** Whether a stream that no hash manifest lists is looked up: at the manifest service, or beside its playlist. */
  readonly streamDiscovery?: boolean;
  /**
   * The name under which viewers of a playlist meet; by default its canonical URL. It does not affect verification. With
   * `authHeaders` it must be a URL that the token allows. In a script tag it is the name itself, in which `{path}` stands for the
   * playlist's path.
   */
  readonly streamId?: ((playlistUrl: string) => string | undefined) | undefined;
  /** The IPFS gateways, tried in order. They need not be trusted. */
  readonly gateways?: readonly string[];
  /** Accept only a manifest signed with this Ed25519 public key, in base64url. */
  readonly manifestKey?: string | undefined;
  /** Addresses from `rivulet seed --listen`. They bootstrap the overlay, a DHT that finds peers without signaling. */
  readonly superPeers?: readonly string[];
  /** True: any peer in the overlay may `search` the names and URLs of the files that this page has. */
  readonly searchable?: boolean;
  /** Meet visitors of other deployments. Turn it off for a secret manifest: docs/security.md#file-swarms. */
  readonly fileSwarms?: boolean;
  /** The token that the signaling server requires; a function is called for each connection. */
  readonly token?: string | (() => string | Promise<string>);
  /**
   * Request headers that only admit a viewer, such as `Authorization`, or `Cookie` to another site. The page then shares
   * only with peers whose token allows the title, even if the list is empty. Needs `token`, excludes `superPeers`, and sets
   * `store` to `memory`.
   */
  readonly authHeaders?: readonly string[] | undefined;
  /**
   * True: the page also uploads listed files that the origin serves only with a login, and shares segments that it marks as
   * private. It is for a site whose visitors may all have every listed file. Anybody who knows a file's hashes can then get it
   * from a peer, so keep the manifest behind the login.
   */
  readonly shareBehindLogin?: boolean;
  /** STUN and TURN servers besides the signaling server's. They disable NAT detection. The attribute takes STUN URLs. */
  readonly iceServers?: readonly RTCIceServer[];
  /** `relay`: peers are reached through TURN servers only, and do not learn this visitor's IP address. */
  readonly iceTransportPolicy?: "all" | "relay";

  // Storage and threading
  /** Where verified pieces are cached: `indexeddb` outlives the page, `memory` does not. */
  readonly store?: "indexeddb" | "memory";
  /**
   * The same-origin URL of `rivulet-worker.js`, to run the engine in a Web Worker; `false` for the
   * main thread. By default `@rivulet/sdk/lazy` uses one, and so does a same-origin script tag without `integrity` or `nonce`.
   * Safari never does, nor do browsers without data channels in workers.
   */
  readonly engineWorker?: string | false | undefined;
  /**
   * The size of the IndexedDB cache (LRU). It takes at most half of what the site's own data leaves of the browser's quota, and
   * leaves room for the site's own copy of the page's large files. On a TV, or with up to 2 GB of memory, the default is 128 MiB.
   */
  readonly quotaBytes?: number;
  /**
   * The size of the memory cache; at least 48 MiB, which is the default on a TV, or with up to 2 GB of memory. Live segments have
   * at most as much again, and stored segments three quarters.
   */
  readonly memoryBytes?: number;

  // Deadlines
  // These trade load time for offload. Files up to 16 KiB never wait, and video follows the player's buffer.
  /** The target load time, as a multiple of the time from the origin alone, plus 0.3 s. At least 1. */
  readonly maxSlowdown?: number;
  /** The timeout for a file's first byte from peers. Only with it do files wait for peer discovery. */
  readonly patienceMs?: number | undefined;
  /** The throughput that peers must sustain after `patienceMs`, which then defaults to 2500. Replaces `maxSlowdown`. */
  readonly minBytesPerSecond?: number | undefined;

  // URL matching
  // These declare, unchecked, that a URL has the same bytes as a listed one. Origin requests keep the original URL.
  // Listed URLs that become identical match only exactly.
  /**
   * How a segment's query is matched. `signed` drops the signatures of CloudFront, S3, Google Cloud, Azure, Akamai and
   * nginx, and `token` with `expires`; `ignore` drops everything. Use `match` if the signature selects the content, as with
   * forensic watermarking.
   */
  readonly mediaQuery?: "signed" | "ignore" | "match";
  /** URLs of folders that have the same files as the manifest's base folder, for example on a CDN. `rivulet prepare --cdn` sets it. */
  readonly mirrors?: readonly string[];
  /** Query parameters that never change the bytes: `v,utm_*`. If you ignore a version, deploy manifest and files together. */
  readonly ignoreQuery?: readonly string[];
  /** Regular expressions to strip from the percent-encoded path: `/token=[^/]+`. Space-separated in the attribute. */
  readonly ignorePath?: readonly string[];

  // File filters
  // Pieces stored earlier are still uploaded; `rivulet manifest --exclude` prevents that.
  /** Only these URL paths use peers. `*` and `?` match within a name, `**` across folders, and `*.mp4` in any folder. */
  readonly include?: readonly string[];
  /** These paths, and the segments of such playlists, never use peers. Overrides `include`. */
  readonly exclude?: readonly string[];
  /** Smaller files never use peers. */
  readonly minBytes?: number;

  // Prefetching
  /**
   * How much a page, or each path of an SPA, may prefetch from peers. Video segments do not count. With 0, a page with
   * `data-worker` loads the engine only for a video, a marked element, a slow download, or a visitor who asks for it.
   */
  readonly prefetchBytes?: number;

  // Upload limits
  /** False: this page has no peers, and loads from the origin. `setPeers` changes it at run time. */
  readonly peers?: boolean;
  /** False: this page never uploads. */
  readonly upload?: boolean;
  /**
   * Seed up to eight VOD titles that the visitor has watched, also from pages without a player. It takes the URL prefixes of your
   * public video, or `true` for titles that need no credentials: docs/video.md#seeding-watched-titles. It reveals them to the
   * signaling server, and each to peers that want it: docs/privacy.md#watched-titles.
   */
  readonly seedWatched?: boolean | readonly string[];
  /** The maximum number of peer connections. The overlay opens up to 12 more. */
  readonly maxConnections?: number;
  /** How many peers the page uploads to concurrently. With fewer than `maxConnections`, viewers who do not upload save less. */
  readonly uploadSlots?: number;
  /** The total upload rate limit; at least 32768. */
  readonly uploadBytesPerSecond?: number;
  /** The total that a page may upload. The count restarts when another tab becomes the leader. */
  readonly maxUploadBytes?: number;
  /**
   * A page uploads at most this many times the size of what it has loaded or seeds, and resumes when it has loaded more. At
   * least 1; `Infinity` lifts the limit. The count restarts as that of `maxUploadBytes` does.
   */
  readonly maxUploadRatio?: number;

  // Privacy and data saving
  // The strictest applicable policy wins. `no-peers` also avoids signaling, STUN and TURN, but still requests the manifest.
  /** For visitors with Global Privacy Control. `relay`: through TURN only. */
  readonly globalPrivacyControl?: "no-peers" | "relay" | "ignore";
  /** While the browser's data saver is on. */
  readonly saveData?: "no-uploads" | "no-peers" | "ignore";
  /** On cellular and other metered connections. */
  readonly metered?: "no-uploads" | "no-peers" | "ignore";
  /** On battery. `no-uploads-hidden` applies while the page is hidden. */
  readonly battery?: "no-uploads-hidden" | "no-uploads" | "ignore";

  // Debugging
  /** The namespaces of the debug log on the console, separated by commas, or `*` for all. */
  readonly debug?: string;
}

/** With super peers, `signal` may be left out. */
export interface ServerlessOptions extends Omit<RivuletOptions, "signal"> {
  readonly signal?: string | undefined;
  readonly superPeers: readonly string[];
}

export type GivenOptions = RivuletOptions | ServerlessOptions;

export interface SearchOptions {
  /** The maximum number of results, 1 to 50; by default 20. */
  readonly limit?: number;
}

/** The default of each option. A small device has lower ones for `quotaBytes` and `memoryBytes`. */
export const DEFAULTS: Required<Omit<RivuletOptions, "signal" | "manifest">> = {
  streamDiscovery: true,
  streamId: undefined,
  manifestKey: undefined,
  superPeers: [],
  searchable: false,
  fileSwarms: true,
  gateways: [],
  token: "",
  authHeaders: undefined,
  shareBehindLogin: false,
  iceServers: [],
  iceTransportPolicy: "all",
  store: "indexeddb",
  engineWorker: undefined,
  quotaBytes: DEFAULT_QUOTA_BYTES,
  memoryBytes: DEFAULT_MEMORY_BYTES,
  maxSlowdown: 1.1,
  patienceMs: undefined,
  minBytesPerSecond: undefined,
  mediaQuery: "signed",
  mirrors: [],
  ignoreQuery: [],
  ignorePath: [],
  include: [],
  exclude: [],
  minBytes: 0,
  prefetchBytes: 8 * MIB,
  peers: true,
  upload: true,
  seedWatched: false,
  maxConnections: 12,
  uploadSlots: 12,
  uploadBytesPerSecond: Number.POSITIVE_INFINITY,
  maxUploadBytes: Number.POSITIVE_INFINITY,
  maxUploadRatio: 5,
  globalPrivacyControl: DEFAULT_PRIVACY_POLICY,
  saveData: DEFAULT_DATA_POLICY,
  metered: DEFAULT_DATA_POLICY,
  battery: DEFAULT_BATTERY_POLICY,
  debug: "",
};

/** Options with their defaults, and with absolute URLs. `signal` and `manifest` are empty where there is none. */
export type CheckedOptions = Required<RivuletOptions>;
