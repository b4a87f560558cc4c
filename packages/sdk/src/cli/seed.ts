import { readFile } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import { formatBytes } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import type { PeerId } from "../base/ids.ts";
import { someOf } from "../base/names.ts";
import { savedEncoding } from "../base/saved-text.ts";
import type { OpenTracker } from "../client/extensions/overlay/combined-tracker.ts";
import { filesOf } from "../client/extensions/overlay/files.ts";
import { openSuperPeer } from "../client/extensions/overlay/super-peer.ts";
import { GuardedTracker } from "../client/guard/guarded-tracker.ts";
import { Tokens } from "../client/guard/tokens.ts";
import { ManifestIndex } from "../client/manifest/manifest-index.ts";
import { loadManifest } from "../client/manifest/manifest-loader.ts";
import { Geometry } from "../content/geometry.ts";
import { normalizePath } from "../content/url-path.ts";
import type { Tracker, TrackerEvents } from "../engine/ports.ts";
import { createIdentity } from "../platform/crypto.ts";
import { hasGzip } from "../platform/gzip.ts";
import { type NodePlatform, openNodePlatform, sha256, syncSha256 } from "../platform/node/peer-platform.ts";
import { openTracker } from "../platform/tracker/pausable.ts";
import { parseUrl, webHost } from "../platform/urls.ts";
import type { UdpListener } from "../platform/webrtc-direct/listener.ts";
import { SwarmSession } from "../runtime/swarm-session.ts";
import { type Command, readArguments, type Terminal } from "./command.ts";
import {
  parseSignal,
  SWARM_ARGUMENTS,
  SWARM_USAGE,
  type SwarmOptions,
  swarmOptions,
  watchToken,
} from "./node-client.ts";
import { type Output, problemEvent, withOutput } from "./output.ts";
import {
  LISTEN_ARGUMENTS,
  LISTEN_USAGE,
  type Listening,
  listen,
  readListening,
  reportAddress,
} from "./seed-listening.ts";
import { SeededFolder, verify } from "./seeded-folder.ts";
import { untilSignal } from "./signals.ts";

const USAGE = `Usage: rivulet seed DIR --manifest FILE --signal URL [OPTIONS]
       rivulet seed DIR --manifest FILE --listen PORT [OPTIONS]

Runs a super peer that seeds DIR until Ctrl-C, so that a site's files are available when no visitor has them. Each piece is
verified against the manifest before it is uploaded; pieces that do not match are not seeded.

  --manifest FILE   the output of \`rivulet manifest DIR\`, as a file or a URL; byte-identical to the one that the site serves
  --guard URL       serve the pages with authHeaders whose manifest is at URL, and only viewers whose token allows it
  --json            print events as JSON, one object per line
${LISTEN_USAGE}${SWARM_USAGE}  --help            print this help

Use the same signaling server as the site's pages. If it requires tokens, use --token-file, because tokens expire.
`;

const ARGUMENTS = {
  ...SWARM_ARGUMENTS,
  ...LISTEN_ARGUMENTS,
  manifest: { type: "string" },
  guard: { type: "string" },
  json: { type: "boolean" },
  help: { type: "boolean", short: "h" },
} as const;

export const seedCommand: Command = {
  summary: "seed a site's files as a super peer: rivulet seed DIR --manifest FILE",
  usage: USAGE,
  run(args, terminal) {
    const { values, positionals } = readArguments(args, ARGUMENTS);
    const json = values.json === true;
    return withOutput(terminal, { json }, (output) =>
      seed(readOptions(values, positionals), output, json ? undefined : terminal.stderr),
    );
  },
};

interface SeedOptions {
  readonly directory: string;
  /** A file name or URL. */
  readonly manifest: string;
  /** There is one of these two, or both. */
  readonly signal: string | undefined;
  readonly listening: Listening | undefined;
  readonly swarm: SwarmOptions;
  /** The canonical URL from which guarded pages load the manifest. */
  readonly guard: string | undefined;
}

/** @throws RivuletError `bad-option`. */
function readOptions(
  values: ReturnType<typeof readArguments<typeof ARGUMENTS>>["values"],
  [directory, surplus]: readonly string[],
): SeedOptions {
  if (directory === undefined)
    throw new RivuletError("bad-option", "Missing folder: rivulet seed DIR --manifest FILE.");
  if (surplus !== undefined)
    throw new RivuletError("bad-option", `Unexpected argument "${surplus}": pass only one folder.`);
  if (values.manifest === undefined)
    throw new RivuletError("bad-option", "Missing manifest. Pass --manifest FILE or URL.");
  const given = values.signal ?? process.env.RIVULET_SIGNAL;
  const listening = readListening(values);
  if (listening && values.relay)
    throw new RivuletError(
      "bad-option",
      "--relay hides this machine's IP address, but --listen publishes it. Use only one of them.",
    );
  if (!given && !listening)
    throw new RivuletError(
      "bad-option",
      "Missing signaling server. Pass --signal URL or set RIVULET_SIGNAL, or use --listen PORT, which needs none.",
    );
  const signal = given
    ? parseSignal(given, values.signal === undefined ? "RIVULET_SIGNAL" : "--signal")
    : undefined;
  const swarm = swarmOptions(values);
  const guard = values.guard === undefined ? undefined : readGuard(values.guard, swarm, listening);
  return { directory, manifest: values.manifest, signal, listening, swarm, guard };
}

function readGuard(text: string, { token }: SwarmOptions, listening: Listening | undefined): string {
  if (!isUrl(text) || !URL.canParse(text))
    throw new RivuletError("bad-option", `--guard must be the manifest's URL on your site, not "${text}".`);
  if (!token) throw new RivuletError("bad-option", "--guard needs a token. Pass --token-file FILE.");
  if (listening)
    throw new RivuletError(
      "bad-option",
      "--guard cannot be combined with --listen: the overlay checks no tokens.",
    );
  const { origin, pathname } = new URL(text);
  return origin + normalizePath(pathname);
}

/** A server can upload to more peers than a tab can. */
const MAX_CONNECTIONS = 200;
const UPLOAD_SLOTS = 64;

/** @param progressStream where the progress of verifying the folder is shown */
async function seed(
  { directory, manifest: source, signal, listening, swarm, guard }: SeedOptions,
  output: Output,
  progressStream: Terminal["stderr"] | undefined,
): Promise<void> {
  const { report, print } = output;
  const { manifest, content } = await load(source);
  if (manifest.live)
    throw new RivuletError(
      "bad-option",
      `${source} is the manifest of a live stream, which cannot be seeded.`,
    );
  if (manifest.parts)
    throw new RivuletError(
      "bad-option",
      `${source} is the index of a split manifest, which cannot be seeded. Write one manifest: use rivulet prepare --no-split, or rivulet manifest without --split.`,
    );
  const geometry = new Geometry(manifest);
  const folder = await SeededFolder.open(directory, geometry);
  const platform = await openNodePlatform();
  let listener: UdpListener | undefined;
  try {
    // First, because verifying a large folder takes minutes.
    listener = listening && (await listen(platform, listening, directory));
    const { have, ...found } = await verify(folder, geometry, progressStream);
    const self = await createIdentity(platform.hasher, platform.randomBytes);
    const { iceServers, iceTransportPolicy, uploadBytesPerSecond } = swarm;
    let tracker: Tracker | undefined;
    const open = (events: TrackerEvents, token = swarm.token) => {
      tracker = platform.tracker({ url: signal ?? "", token, ...self, events });
      return tracker;
    };
    // After a refusal the next attempt would come only in a minute or two.
    watchToken(swarm, () => tracker?.check?.());
    const isConnected = (peer: PeerId) => session.peers().some((connected) => connected.peer === peer);
    const server: OpenTracker = (given) => {
      const events = reporting(given, { signal, platform, report });
      if (guard === undefined) return open(events);
      return new GuardedTracker(
        {
          open,
          isConnected,
          tokens: new Tokens(swarm.token),
          titleOf: (id) => (id === content ? { url: guard, admits: [content] } : undefined),
          admit: (peer, contents) => session.input({ type: "admitted", peer, contents }),
        },
        events,
      );
    };
    const transport = platform.transport({ iceServers, iceTransportPolicy });
    // Neither search hits nor file swarms use a `file:` URL.
    const url = isUrl(source) ? source : pathToFileURL(source).href;
    const base = parseUrl(manifest.base ?? "", url)?.href ?? url;
    const files = () =>
      filesOf(new ManifestIndex({ content, geometry, base, hasher: sha256 }), url, (_, piece) =>
        session.has(content, piece),
      );
    const superPeer =
      listener &&
      openSuperPeer({
        listener,
        platform,
        transport,
        peer: self.peer,
        isConnected,
        server: signal ? server : undefined,
        files: listening?.searchable ? [...files()] : [],
      });
    let uploadedBytes = 0;
    const failed = new AbortController();
    const reportViewers = (sentence?: string) =>
      report({ type: "viewers", connected: session.peers().length, uploadedBytes }, sentence);
    const session: SwarmSession = new SwarmSession({
      self,
      options: {
        maxConnections: MAX_CONNECTIONS,
        uploadSlots: UPLOAD_SLOTS,
        uploadBytesPerSecond,
        gzip: hasGzip(),
        guarded: guard !== undefined,
      },
      now: platform.now,
      random: platform.random,
      hash: syncSha256,
      randomBytes: platform.randomBytes,
      transport: superPeer?.transport ?? transport,
      signaling: openTracker(superPeer?.tracker ?? server),
      pieces: { verify: async () => undefined, keep: () => undefined, read: (piece) => folder.read(piece) },
      onEvent: (event) => {
        if (event.type === "uploaded") uploadedBytes += event.bytes;
        if (event.type === "peer-connected") reportViewers(`Connected: ${session.peers().length} viewer(s).`);
        if (event.type === "peer-disconnected") reportViewers();
      },
      onTracker: () => undefined,
      onRefused: (error) =>
        error.code === "guard-unavailable" ? failed.abort(error) : report(problemEvent(error), error.message),
    });
    session.input({ type: "content-added", content, geometry, have, origin: false, host: webHost(base) });
    const interrupted = untilSignal(failed.signal);
    const { different, haveBytes, totalBytes } = found;
    report(
      { type: "checked", ...found },
      different.length === 0
        ? undefined
        : `${different.length} file(s) differ from the manifest, or are missing: ${someOf(different)}.`,
    );
    if (listener && listening) reportAddress(listener, listening, output);
    print(`Seeding ${formatBytes(haveBytes)} of ${formatBytes(totalBytes)}. Press Ctrl-C to stop.`);
    await interrupted;
    session.close();
    failed.signal.throwIfAborted();
    report({ type: "stopped", uploadedBytes }, `Stopped: ${formatBytes(uploadedBytes)} sent.`);
  } finally {
    listener?.close();
    await folder.close();
    await platform.close();
  }
}

/** Also reports the signaling server's state, which the session cannot tell from the overlay's. */
function reporting(
  events: TrackerEvents,
  {
    signal,
    platform,
    report,
  }: Pick<SeedOptions, "signal"> & Pick<Output, "report"> & { readonly platform: NodePlatform },
): TrackerEvents {
  return {
    ...events,
    onUp() {
      events.onUp();
      report({ type: "signaling", state: "up" }, `The signaling server ${signal} knows this peer.`);
      // The signaling server may name TURN servers, so their absence is only certain now.
      const { relayFailure: message } = platform;
      if (message) report(problemEvent({ code: "connection-failed", message }), message);
    },
    onDown() {
      events.onDown();
      const reason = platform.signalingFailure ?? "it does not respond";
      report(
        { type: "signaling", state: "down" },
        `The signaling server cannot be reached: ${reason}. Retrying.`,
      );
    },
  };
}

const isUrl = (source: string): boolean => /^https?:/.test(source);

/**
 * Loads a manifest from a file or URL.
 * @throws RivuletError `manifest-unreachable`, `manifest-malformed`.
 */
function load(source: string): ReturnType<typeof loadManifest> {
  const fromDisk = async () => {
    const bytes = await readFile(source).catch((cause: unknown) => {
      throw new RivuletError("manifest-unreachable", `The manifest ${source} cannot be read.`, { cause });
    });
    if (savedEncoding(bytes) !== "utf-8")
      throw new RivuletError(
        "manifest-malformed",
        `The manifest ${source} is UTF-16, which PowerShell's > writes, but browsers need UTF-8. Write it with \`rivulet manifest DIR --out FILE\`.`,
      );
    return new Response(new Uint8Array(bytes));
  };
  return loadManifest({ url: source, hasher: sha256, fetch: isUrl(source) ? fetch : fromDisk });
}
