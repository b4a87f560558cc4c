import { MIB } from "@rivulet/sdk/content";
import {
  MAX_DURATION_MS,
  MAX_PEERS_PER_REPLY,
  MAX_SIGNAL_MESSAGE_BYTES,
  minute,
  second,
} from "@rivulet/sdk/protocol";
import {
  headerName,
  ipAddress,
  keySetLocation,
  matching,
  minBytes,
  nonEmpty,
  type OptionValues,
  oneOf,
  originPattern,
  type Row,
  redisUrl,
  regularExpression,
  stunUrl,
  trustedProxy,
  turnUrl,
} from "./option-kinds.ts";
import { originMapping, urlPrefix } from "./origin-mapping.ts";
import { pageOrigin } from "./page-origin.ts";
import { plainPath } from "./request-target.ts";

const KIB = 1024;
const GIB = 1024 * MIB;
const hour = 60 * minute;

const count = { kind: "number", placeholder: "N", min: 1, max: 10_000_000 } as const;
const duration = { kind: "number", placeholder: "MS", min: 1, max: MAX_DURATION_MS } as const;
const size = { kind: "number", placeholder: "BYTES", min: 1, max: 1024 * 1024 * MIB } as const;
const hourlyBytes = { ...size, max: 1024 * 1024 * GIB } as const;
const udpPort = { ...count, default: undefined, min: 0, max: 65_535, placeholder: "PORT" } as const;
const path = { kind: "path", default: undefined, read: nonEmpty, placeholder: "FILE" } as const;
const pemFile = { ...path, takes: "the path of a PEM file" } as const;
const jsonFile = { ...path, takes: "the path of a JSON file" } as const;
const list = { kind: "list", default: [], placeholder: "LIST" } as const;
const secret = { kind: "secret", default: undefined, placeholder: "SECRET" } as const;
const urlPrefixes = {
  ...list,
  hasCommas: true,
  read: urlPrefix,
  takes: "URL prefixes such as https://cdn.example/films/42/",
  placeholder: "PREFIX",
} as const;

/** From the most to the least verbose. */
const LOG_LEVELS = ["trace", "debug", "info", "warn", "error", "fatal", "silent"] as const;
export type LogLevel = (typeof LOG_LEVELS)[number];

/** Every option, in the order of the reference. Flags, variables, keys of the file, checks and defaults all come from here. */
const OPTION_TABLE = {
  /** TCP port to listen on; 0 picks a free one. */
  port: {
    heading: "Listening",
    ...count,
    default: 8787,
    min: 0,
    max: 65_535,
    help: "TCP port; 0 picks a free one",
  },
  /** Address to listen on; `0.0.0.0` for all IPv4 interfaces, `::` for all interfaces. */
  host: {
    kind: "text",
    default: "127.0.0.1",
    read: nonEmpty,
    takes: "an address to listen on",
    placeholder: "ADDRESS",
    help: "address to listen on; :: for all interfaces",
  },
  /**
   * Path prefix that the proxy does not strip, such as `/rivulet`. Requests without the prefix work too.
   */
  basePath: {
    kind: "text",
    default: "/",
    read: (text: string) => (/^\/[^?#\s]*$/.test(text) ? plainPath(text) : undefined),
    takes: "a path such as /rivulet",
    placeholder: "PATH",
    help: "path prefix that the proxy does not strip",
  },
  /** PEM file with the certificate and its chain; with `tlsKey` the server terminates TLS. Reloaded when it changes. */
  tlsCert: {
    ...pemFile,
    help: "certificate chain (PEM) for wss: without a proxy; reloaded when it changes",
  },
  /** PEM file with the certificate's private key. */
  tlsKey: {
    ...pemFile,
    help: "the certificate's private key (PEM)",
  },
  /**
   * Proxies whose X-Forwarded-For is trusted: addresses, CIDR ranges, `loopback`, `private`; or a single hop count, as a
   * string: the number of proxies between every client and this server. When empty, the header is ignored.
   */
  trustProxy: {
    ...list,
    read: trustedProxy,
    takes: "addresses, CIDR ranges, loopback, private, or a hop count from 1 to 32",
    help: "trust X-Forwarded-For from these proxies: IPs, CIDR ranges, loopback, private, or a hop count",
  },

  /**
   * Page origins whose scripts may connect, such as `https://www.example`, `https://*.example`, or
   * `capacitor://localhost` and `file://` for apps. When empty, all pages may. Programs, which send no origin, always may.
   */
  allowOrigins: {
    heading: "Access control",
    ...list,
    flag: "allow-origin",
    read: pageOrigin,
    takes: "origins such as https://www.example",
    placeholder: "URL",
    help: "allowed page origin; unset: any page",
  },
  /** Secret of tokens signed with HS256, at least 32 bytes. With it or `tokenJwks`, every client needs a token. */
  tokenSecret: {
    ...secret,
    // As long as the hash: RFC 7518 §3.2.
    read: minBytes(32),
    takes: "a secret of at least 32 bytes",
    help: "HS256 secret for access tokens (JWT); makes tokens mandatory",
  },
  /** File or https URL of the JSON Web Key Set whose keys sign tokens. */
  tokenJwks: {
    kind: "text",
    default: undefined,
    read: keySetLocation,
    takes: "a path or an https URL without a password",
    placeholder: "FILE|URL",
    help: "JWKS that verifies access tokens, as a file or an https URL; makes tokens mandatory",
  },
  /** The `aud` that a token must have, or the `client_id` of an Amazon Cognito access token without one. */
  tokenAudience: {
    kind: "text",
    default: "rivulet",
    read: nonEmpty,
    takes: "the value of the aud claim",
    placeholder: "TEXT",
    help: "required aud claim, or Amazon Cognito's client_id",
  },
  /** The `iss` that a token must have. Set it where the tenants of an identity provider share its keys. */
  tokenIssuer: {
    kind: "text",
    default: undefined,
    read: nonEmpty,
    takes: "the value of the iss claim",
    placeholder: "TEXT",
    help: "required iss claim; unset: any",
  },
  /** Whether a token must list its titles in `streams` or `contents`. Otherwise one with neither allows all. */
  tokenRequireTitles: {
    kind: "boolean",
    default: false,
    help: "refuse tokens without a streams or contents claim, which would allow every title",
  },
  /** Open WebSocket connections of one token holder. */
  maxConnectionsPerToken: { ...count, default: 10, help: "open connections per token holder" },

  /** JSON file with the policy of each site: off, dry run, share of visitors and more. Reloaded when it changes. */
  policyFile: {
    heading: "Site policy",
    ...jsonFile,
    help: "JSON file that turns peers off or down for each site; reloaded when it changes",
  },

  /** JSON file with named site groups: the networks of each, and whether it may use peers. Reloaded when it changes. */
  siteGroupsFile: {
    heading: "Site groups",
    ...jsonFile,
    help: "JSON file with the networks of offices and VPNs; reloaded when it changes",
  },
  /** Viewers of one swarm at one public address from which they form a site group. With 0 no address does. */
  minAddressGroup: {
    ...count,
    default: 5,
    min: 0,
    help: "viewers of one swarm at one public address from which they meet only each other; 0: never",
  },

  /** Open WebSocket connections in total. */
  maxConnections: { heading: "Limits", ...count, default: 10_000, help: "open connections" },
  /** Open WebSocket connections from one IPv4 address or one IPv6 /64. */
  maxConnectionsPerAddress: {
    ...count,
    default: 250,
    help: "open connections per address or IPv6 /64",
  },
  /** Sustained new connections per second from one address. */
  addressConnectRate: { ...count, default: 20, help: "new connections per second per address" },
  /** Burst size for `addressConnectRate`. */
  addressConnectBurst: { ...count, default: 250, help: "burst size for --address-connect-rate" },
  /** Size of one message, bytes. A longer one is refused; one of more than four times the size closes the connection. */
  maxMessageBytes: {
    ...size,
    default: MAX_SIGNAL_MESSAGE_BYTES,
    // A hello takes 150 bytes; four times the maximum still fits what a WebSocket frame is read into.
    min: 256,
    max: 16 * MIB,
    help: "maximum message size",
  },
  /** Sustained messages per second from one connection. */
  messageRate: { ...count, default: 50, help: "messages per second per connection" },
  /** Burst size for `messageRate`. */
  messageBurst: { ...count, default: 500, help: "burst size for --message-rate" },
  /** Rate-limited messages before the connection is closed; refills at `messageRate`. */
  maxRefusedMessages: {
    ...count,
    default: 5_000,
    min: 0,
    help: "rate-limited messages before the connection is closed",
  },
  /** Sustained messages per second from all connections of one address, and of one token holder. */
  addressMessageRate: {
    ...count,
    default: 1_000,
    help: "messages per second per address, and per token holder",
  },
  /** Burst size for `addressMessageRate`. */
  addressMessageBurst: {
    ...count,
    default: 20_000,
    help: "burst size for --address-message-rate",
  },
  /** Send queue per client, bytes. A client that exceeds it is disconnected. */
  maxBufferedBytes: {
    ...size,
    default: 512 * KIB,
    min: KIB,
    max: 1024 * MIB,
    help: "send queue per client; a client that exceeds it is disconnected",
  },
  /** Milliseconds between two WebSocket pings. A connection that is silent for a whole interval is terminated. */
  heartbeatMs: {
    ...duration,
    // The strictest proxies close a connection that is silent for 30 s.
    default: 25 * second,
    help: "WebSocket ping interval",
  },
  /** Milliseconds that a client has for its hello before the connection is closed. */
  greetingTimeoutMs: { ...duration, default: 10 * second, help: "timeout for the client's hello" },
  /**
   * Milliseconds that an HTTP connection is kept open between two requests. It must be longer than the load balancer
   * keeps it, or the load balancer sends requests on closing connections and responds with 502.
   */
  keepAliveMs: {
    ...duration,
    // Of the common load balancers, Google's keep connections the longest: 600 s.
    default: 620 * second,
    help: "HTTP keep-alive timeout; must exceed the load balancer's",
  },
  /** Timeout of the closing handshake, ms, also at shutdown. */
  closeTimeoutMs: { ...duration, default: 2 * second, help: "timeout for the closing handshake" },

  /** Concurrent swarms. "Room" means swarm in the names of options, metrics and error codes. */
  maxRooms: { heading: "Swarms", ...count, default: 10_000, help: "concurrent swarms; file swarms get half" },
  /** Concurrent swarms created by one address. */
  maxRoomsPerAddress: { ...count, default: 1000, help: "concurrent swarms created by one address" },
  /** Members of one swarm. */
  maxMembersPerRoom: {
    ...count,
    default: 10_000,
    flag: "max-members",
    help: "members per swarm in this process",
  },
  /** Swarms that one peer is in at a time. */
  maxRoomsPerPeer: { ...count, default: 100, help: "swarms per peer" },
  /** Peers per announce response. */
  maxPeersPerReply: {
    ...count,
    default: MAX_PEERS_PER_REPLY,
    min: 0,
    max: MAX_PEERS_PER_REPLY,
    help: "peers per announce response",
  },
  /** Percentage of each announce response that is picked at random instead of ranked. */
  randomPeersPercent: {
    ...count,
    default: 30,
    min: 0,
    max: 100,
    help: "percentage of those peers that is picked at random instead of ranked",
  },
  /** Request header by whose value clients count as near each other, such as a region's name. Needs `trustProxy`. */
  regionHeader: {
    kind: "text",
    default: undefined,
    read: headerName,
    takes: "the name of a header",
    placeholder: "NAME",
    help: "request header from a trusted proxy that groups nearby clients",
  },
  /** Announce interval sent to peers, ms. */
  announceIntervalMs: { ...duration, default: 2 * minute, help: "announce interval sent to peers" },

  /** New short codes per minute, or in a burst, from one address and from one token holder. 0 turns codes off. */
  codesPerMinute: {
    heading: "Short codes",
    ...count,
    default: 20,
    min: 0,
    help: "new codes per minute per address, and per token holder; 0 turns codes off",
  },
  /** Codes that one address, and one token holder, may try per minute or in a burst. */
  codeGuessesPerMinute: {
    ...count,
    default: 10,
    help: "codes tried per minute per address, and per token holder",
  },
  /** Milliseconds until a code expires. Senders end theirs after 10 minutes in any case. */
  codeLifetimeMs: { ...duration, default: 10 * minute, max: 10 * minute, help: "time until a code expires" },

  /** Whether the WebTorrent tracker protocol is served at `/announce`. */
  webTorrent: {
    heading: "WebTorrent tracker",
    kind: "boolean",
    default: true,
    help: "serve the WebTorrent tracker protocol at /announce",
  },
  /** Announce interval sent to WebTorrent clients, ms. */
  webTorrentIntervalMs: {
    ...duration,
    default: 2 * minute,
    // The protocol counts in seconds.
    min: second,
    help: "announce interval sent to WebTorrent clients",
  },
  /** Offers of one WebTorrent announce that are relayed; the rest are dropped. */
  maxOffersPerAnnounce: {
    ...count,
    default: 10,
    min: 0,
    max: 1_000,
    help: "offers relayed per announce",
  },
  /** Info hashes in one scrape. */
  maxScrapeHashes: { ...count, default: 50, max: 10_000, help: "info hashes per scrape" },

  /**
   * UDP port of the built-in STUN server; 0 picks a free one. Clients are given it with the host name under which they
   * reached this server, unless `stunUrls` is set.
   */
  stunPort: {
    heading: "STUN and TURN",
    ...udpPort,
    help: "UDP port of the built-in STUN server, usually 3478; advertised to clients",
  },
  /**
   * A second UDP port of the built-in STUN server; 0 picks a free one. Pages detect their kind of NAT by comparing it with
   * their first STUN URL, whose host must be this machine.
   */
  stunAltPort: {
    ...udpPort,
    help: "second UDP port for STUN, usually 3479; lets pages detect their NAT",
  },
  /** Addresses on which the STUN server listens. When empty, all of this machine, whatever `host` is. */
  stunListen: {
    ...list,
    read: ipAddress,
    takes: "IP addresses of this machine",
    help: "IP addresses that serve STUN; unset: those of all interfaces",
  },
  /** STUN responses per second in total. */
  stunRate: { ...count, default: 20_000, help: "STUN responses per second" },
  /**
   * STUN responses per second to one IPv4 address or one IPv6 /64; twice as many in a burst. The keepalives of 250 viewers'
   * connections take 300.
   */
  stunAddressRate: { ...count, default: 400, help: "STUN responses per second per address or IPv6 /64" },
  /** STUN servers that are announced to clients, such as `stun:stun.example:3478`, in place of the URL for `stunPort`. */
  stunUrls: {
    ...list,
    read: stunUrl,
    takes: "URLs such as stun:stun.example:3478",
    help: "STUN URLs sent to clients; replaces the URL for --stun-port",
  },
  /** TURN servers that are announced to clients, each with a credential of its own. Needs `turnSecret`, and tokens or `turnWithoutTokens`. */
  turnUrls: {
    ...list,
    read: turnUrl,
    takes: "URLs such as turn:turn.example:3478?transport=udp",
    help: "TURN URLs sent to clients; needs --turn-secret, and tokens or --turn-without-tokens",
  },
  /** The TURN server's `static-auth-secret`. */
  turnSecret: {
    ...secret,
    read: nonEmpty,
    takes: "the TURN server's static-auth-secret",
    help: "the TURN server's static-auth-secret",
  },
  /** Whether a server that requires no tokens issues TURN credentials. Anybody can then relay any traffic at your cost. */
  turnWithoutTokens: {
    kind: "boolean",
    default: false,
    help: "give TURN credentials to clients without a token, and so to anybody",
  },
  /** Milliseconds for which a TURN credential is valid. */
  turnTtlMs: {
    ...duration,
    default: 2 * hour,
    // The clocks of coturn and of the clients count in seconds, and may be some seconds apart.
    min: minute,
    max: 30 * 24 * hour,
    help: "lifetime of a TURN credential",
  },

  /** Origins whose resources the manifest service may fetch. Without these or `originMap`, there is no such service. */
  origins: {
    heading: "Manifest service",
    ...list,
    read: originPattern,
    takes: "origins such as https://cdn.example or https://*.video.example",
    help: "origins that the service may fetch from; https://*.video.example allows all subdomains",
  },
  /**
   * `PREFIX=DIR`, `PREFIX=URL` or `PREFIX=s3://BUCKET/PATH`: the service reads the URLs below a public prefix from a folder, an
   * internal address or a bucket, so that hashing costs no CDN egress. The prefix needs no entry in `origins`.
   */
  originMap: {
    ...list,
    hasSpaces: true,
    read: originMapping,
    takes: "PREFIX=DIR, PREFIX=URL or PREFIX=s3://BUCKET/PATH, such as https://cdn.example/video/=/srv/video",
    placeholder: "PREFIX=TARGET",
    help: "hash the URLs below a public prefix from a folder, an internal URL or an S3 bucket",
  },
  /** URL prefixes of playlists or segments that are never shared. Pages learn the list when they connect. */
  manifestExclude: { ...urlPrefixes, help: "URL prefixes of playlists or segments that are never shared" },
  /** URL prefixes whose segments are the same for all viewers, although `Cache-Control: private` or `Vary` denies it. */
  manifestSharePrivate: {
    ...urlPrefixes,
    help: "URL prefixes whose segments are shared despite Cache-Control: private, no-store or Vary",
  },
  /** PEM file with the Ed25519 key (PKCS #8) that signs manifests. Without one, each process makes its own. */
  manifestKeyFile: {
    ...pemFile,
    help: "Ed25519 key (PEM) that signs hash manifests; unset: each process generates one",
  },
  /** Whether the name of an origin may resolve to private, loopback and link-local addresses. */
  manifestAllowPrivate: {
    kind: "boolean",
    default: false,
    help: "allow origins with private, loopback and link-local addresses (relaxes SSRF protection)",
  },
  /**
   * Query parameters of playlists and segments, as names or globs, that never change their bytes: a site's own tokens. The signatures of
   * well-known CDNs need no entry. Pages learn the list when they connect.
   */
  manifestIgnoreQuery: {
    ...list,
    read: (text: string) => (/^[^\s&=#]+$/.test(text) ? text : undefined),
    takes: "names of query parameters, or globs such as utm_*",
    help: "query parameters to strip from segment URLs, besides CDN signatures",
  },
  /** Regular expressions for the parts of those URLs' paths that differ between viewers, such as a session's name. */
  manifestIgnorePath: {
    ...list,
    hasCommas: true,
    read: regularExpression,
    takes: "regular expressions such as /session-[^/]+",
    placeholder: "REGEXP",
    help: "regular expression to strip from the paths of playlists and segments",
  },
  /** Whether manifests and segment lists need a token that allows their URLs. */
  manifestRequireToken: {
    kind: "boolean",
    default: false,
    help: "serve hash manifests only for a token that allows their URLs (video behind a login)",
  },
  /** The service's own request headers for each origin, as JSON: `{"https://cdn.example":{"Authorization":"Bearer …"}}`. */
  manifestCredentials: {
    ...secret,
    read: nonEmpty,
    takes: 'JSON such as {"https://cdn.example":{"Authorization":"Bearer TOKEN"}}',
    placeholder: "JSON",
    help: "request headers with which the service logs in to each origin",
  },
  /** JSON file in place of `manifestCredentials`. Reloaded when it changes. */
  manifestCredentialsFile: {
    ...jsonFile,
    read: matching(/^[^{]/),
    help: "JSON file with those headers; reloaded when it changes",
  },
  /** URLs in one request. */
  manifestMaxUrls: { ...count, default: 100, max: 1_000, help: "URLs per request" },
  /** Size of one resource, bytes; a larger one is not listed. */
  manifestMaxResourceBytes: { ...size, default: 256 * MIB, help: "maximum size of one file" },
  /** Size of all resources of one manifest together, bytes. */
  manifestMaxTotalBytes: {
    ...size,
    default: 12 * 1024 * MIB,
    help: "maximum total size of a hash manifest's files",
  },
  /** Size of one playlist, bytes. */
  manifestMaxPlaylistBytes: {
    ...size,
    default: 4 * MIB,
    max: 64 * MIB,
    help: "maximum size of one playlist",
  },
  /** Media playlists of one multivariant playlist; the rest is left out. */
  manifestMaxRenditions: {
    ...count,
    default: 16,
    max: 1_000,
    help: "media playlists per multivariant playlist",
  },
  /** Live media playlists that have a manifest at a time. */
  manifestMaxPlaylists: { ...count, default: 64, help: "live media playlists with a hash manifest" },
  /** Live media playlists in use that one address was the first to request. */
  manifestMaxPlaylistsPerAddress: {
    ...count,
    default: 32,
    help: "live media playlists first requested by one address",
  },
  /** Newest segments of each live media playlist that are listed. */
  manifestLiveSegments: {
    ...count,
    default: 12,
    max: 1_000,
    help: "newest segments listed per live playlist",
  },
  /** Milliseconds for which a live stream counts towards these limits after the last request for its manifest. */
  manifestIdleMs: {
    ...duration,
    default: minute,
    help: "how long a live stream counts after its last request",
  },
  /** Milliseconds after which a resource is revalidated by ETag or Last-Modified. */
  manifestMaxAgeMs: {
    ...duration,
    default: minute,
    min: 0,
    help: "age at which a file is revalidated by ETag or Last-Modified",
  },
  /** Bytes of memory for hashes, finished manifests and parsed playlists; the least recently used go first. */
  manifestCacheBytes: {
    ...size,
    default: 64 * MIB,
    min: 0,
    help: "cache size for hashes, manifests and parsed playlists",
  },
  /** Bytes of memory for the playlists that viewers name, and for the hashes of their segments. */
  manifestSegmentCacheBytes: {
    ...size,
    default: 64 * MIB,
    min: MIB,
    help: "cache size for viewers' playlists and the hashes of segments",
  },
  /** Folder in which the hashes of video segments survive a restart. Processes may share it. */
  manifestStore: {
    ...path,
    takes: "the path of a folder",
    placeholder: "DIR",
    help: "folder for the hashes of segments; unset: in the user's cache folder",
  },
  /** Bytes of disk for `manifestStore`; the least recently used hashes go first. With 0 nothing is stored. */
  manifestStoreBytes: {
    ...size,
    default: 512 * MIB,
    min: 0,
    help: "size of that folder; below 2 MiB: store nothing",
  },
  /** Concurrent downloads from each origin. */
  manifestConcurrentFetches: {
    ...count,
    default: 8,
    max: 1_000,
    help: "concurrent downloads from each origin",
  },
  /** Queued fetches for each origin; further ones are refused. */
  manifestMaxQueuedFetches: { ...count, default: 1024, min: 0, help: "queued fetches for each origin" },
  /** Milliseconds that one fetch may take in total. */
  manifestFetchTimeoutMs: { ...duration, default: 2 * minute, help: "total timeout of an origin fetch" },
  /** Milliseconds without a byte from the origin after which a fetch is given up. */
  manifestSilenceMs: {
    ...duration,
    default: 10 * second,
    help: "idle timeout of an origin fetch",
  },
  /** Sustained origin fetches per second that one address may trigger. */
  manifestFetchRate: { ...count, default: 5, help: "origin fetches per second that one address may trigger" },
  /** Burst size for `manifestFetchRate`. */
  manifestFetchBurst: { ...count, default: 200, help: "burst size for --manifest-fetch-rate" },
  /** Sustained requests for segment lists, and origin fetches for them, per second from one address. */
  manifestSegmentRate: {
    ...count,
    // 250 viewers with audio and video in segments of 2 s, and half as many again.
    default: 750,
    help: "segment list requests and their origin fetches per second per address",
  },
  /** Burst size for `manifestSegmentRate`. */
  manifestSegmentBurst: { ...count, default: 4000, help: "burst size for --manifest-segment-rate" },
  /** Bytes that the service may read in an hour, in all. */
  manifestBytesPerHour: {
    ...hourlyBytes,
    default: 256 * GIB,
    help: "bytes that the service may read per hour",
  },
  /** The same for the requests of one address. */
  manifestAddressBytesPerHour: {
    ...hourlyBytes,
    // More than `manifestMaxTotalBytes`, and than an hour of 4K video.
    default: 16 * GIB,
    help: "bytes that one address may have the service read per hour",
  },
  /** Milliseconds that a request waits for its manifest before it gets 503 `manifest-preparing`. */
  manifestPatienceMs: {
    ...duration,
    // The SDK stops waiting for a manifest after 5 s of silence.
    default: 4 * second,
    max: 60 * second,
    help: "how long a request waits for its hash manifest before it gets 503",
  },

  /** Redis through which several processes share their swarms. Treated as a secret, as it may contain a password. */
  redisUrl: {
    heading: "Clustering",
    ...secret,
    read: redisUrl,
    takes: "a URL such as redis://redis.example:6379 or rediss://user:password@redis.example:6380",
    placeholder: "URL",
    help: "Redis server through which processes share their swarms",
  },
  /** The Sentinels that name the primary, with their own login. The host of `redisUrl` is then the primary's name. */
  redisSentinelUrl: {
    ...secret,
    read: redisUrl,
    takes: "a URL such as redis://:password@a.example:26379,b.example:26379",
    placeholder: "URL",
    help: "Sentinels that monitor the primary which --redis-url names",
  },
  /** Prefix of the channels' names in Redis. */
  redisPrefix: {
    kind: "text",
    default: "rivulet",
    read: matching(/^[\w:.-]{1,64}$/),
    takes: "up to 64 letters, digits and _ : . -",
    placeholder: "TEXT",
    help: "prefix of the Redis channel names",
  },

  /** Milliseconds over which clients are gradually disconnected at shutdown. */
  drainMs: {
    heading: "Operation",
    ...duration,
    // With `closeTimeoutMs` it ends before a container is killed, which is 10 s after the signal by default.
    default: 5 * second,
    min: 0,
    max: hour,
    help: "time over which clients are disconnected at shutdown",
  },
  /** Bearer token for `/metrics` and the status page. Without one, the metrics are public and the page is off. */
  metricsToken: {
    ...secret,
    read: nonEmpty,
    takes: "a token",
    placeholder: "TOKEN",
    help: "bearer token for /metrics and the status page",
  },
  /** Milliseconds between two reports of a page. With 0 pages send none. */
  reportMs: {
    ...duration,
    default: 15 * second,
    min: 0,
    // Longer, and a report might hold more than a connection may report in a burst.
    max: 5 * minute,
    help: "interval at which pages report offload and quality; 0: no reports",
  },
  /** Least severe level that is logged. */
  logLevel: {
    kind: "text",
    default: "info",
    read: oneOf(LOG_LEVELS),
    takes: `one of ${LOG_LEVELS.join(", ")}`,
    placeholder: "LEVEL",
    help: `minimum log level: ${LOG_LEVELS.join(", ")}`,
  },
} satisfies Readonly<Record<string, Row>>;

/** Checked and complete; see docs/reference/server.md. */
export interface SignalingOptions extends OptionValues<typeof OPTION_TABLE> {}

/** The options that bound the manifest service. Its allowlist is in the options `origins` and `originMap`. */
export type ManifestOptions = Pick<SignalingOptions, Extract<keyof SignalingOptions, `manifest${string}`>>;

export type OptionName = keyof SignalingOptions;

export const OPTION_NAMES = Object.keys(OPTION_TABLE) as readonly OptionName[];

export function rowOf(name: OptionName): Row {
  return OPTION_TABLE[name];
}
