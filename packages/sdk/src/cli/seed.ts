import { readFile } from "node:fs/promises";
import { pathToFileURL } from "node:url";
import { formatBytes } from "../base/bytes.ts";
import { RivuletError } from "../base/errors.ts";
import { someOf } from "../base/names.ts";
import { savedEncoding } from "../base/saved-text.ts";
import { ManifestIndex } from "../client/manifest/manifest-index.ts";
import { loadManifest } from "../client/manifest/manifest-loader.ts";
import { Geometry } from "../content/geometry.ts";
import { normalizePath } from "../content/url-path.ts";
import { resolveFolder } from "../platform/node/list-files.ts";
import { sha256 } from "../platform/node/sha256.ts";
import { badOption } from "../platform/option-rules.ts";
import { parseUrl, webHost } from "../platform/urls.ts";
import { filesOf } from "../serverless/files.ts";
import { type Call, type Command, describeOptions, onlyOne, type Values } from "./command.ts";
import { seedLive } from "./live-seed/live-seed.ts";
import type { StreamUrl } from "./live-seed/stream-finder.ts";
import { SWARM_ARGUMENTS, signalOption, swarmOptions } from "./node-client.ts";
import { type Output, withOutput } from "./output.ts";
import { withPlatform } from "./peer-lifetime.ts";
import { LISTEN_ARGUMENTS, listen, readListening, reportAddress } from "./seed-listening.ts";
import { openSeedPeer, type SeedNetwork, type SeedPeer } from "./seed-peer.ts";
import { SeededFolder } from "./seeded-folder.ts";

const ARGUMENTS = {
  "manifest FILE": `the output of \`rivulet manifest DIR\`, as a file or a URL; byte-identical to the one that the site serves;
    without DIR, the URL of the live hash manifest that the pages name`,
  "playlist URL": "the live playlist or MPD that the players load, for pages that name no hash manifest",
  "guard URL":
    "serve the pages with authHeaders whose hash manifest is at URL, and only viewers whose token allows it",
  json: "print events as JSON, one object per line",
  ...LISTEN_ARGUMENTS,
  ...SWARM_ARGUMENTS,
};

export const seedCommand: Command<typeof ARGUMENTS> = {
  summary: "seed a site's files or a live stream: rivulet seed DIR --manifest FILE",
  options: ARGUMENTS,
  usage: `Usage: rivulet seed DIR --manifest FILE --signal URL [OPTIONS]
       rivulet seed DIR --manifest FILE --listen PORT [OPTIONS]
       rivulet seed --playlist URL --signal URL [OPTIONS]
       rivulet seed --manifest URL --signal URL [OPTIONS]

Runs a super peer that seeds DIR until Ctrl-C, so that a site's files are available when no visitor has them. Each piece is
verified against the hash manifest before it is uploaded; pieces that do not match are not seeded.

Without DIR, it seeds a live stream: it fetches each segment that its viewers play from the origin once, and serves them all.
Unless you pass --ice or --relay, only viewers who can reach this machine's own addresses connect.

${describeOptions(ARGUMENTS)}

Use the same signaling server as the site's pages. If it requires tokens, use --token-file, because tokens expire.
`,
  run: (call) => withOutput(call, seed),
};

type Given = Values<typeof ARGUMENTS>;

/** @throws RivuletError `bad-option`. */
function readNetwork(values: Given): SeedNetwork {
  const signal = signalOption(values.signal);
  const listening = readListening(values);
  if (listening && values.relay)
    throw badOption(
      "--relay hides this machine's IP address, but --listen publishes it. Use only one of them.",
    );
  if (!signal && !listening)
    throw badOption(
      "Missing signaling server. Pass --signal URL or set RIVULET_SIGNAL, or use --listen PORT, which needs none.",
    );
  return { signal, listening, swarm: swarmOptions(values) };
}

function readStream({ manifest, playlist, guard, searchable }: Given): StreamUrl {
  if (playlist === undefined && !isUrl(manifest ?? ""))
    throw badOption(
      "Missing folder: rivulet seed DIR --manifest FILE. For a live stream, pass --playlist URL or --manifest URL.",
    );
  if (manifest !== undefined && playlist !== undefined)
    throw badOption("--playlist is for pages that name no --manifest. Use only one of them.");
  if (guard !== undefined)
    throw badOption(
      "A live stream behind a login cannot be seeded: the seeder has no login for the origin. Remove --guard.",
    );
  if (searchable) throw badOption("A live stream has no files to search. Remove --searchable.");
  const kind = playlist === undefined ? "manifest" : "playlist";
  const url = playlist ?? manifest ?? "";
  if (!isUrl(url) || !URL.canParse(url))
    throw badOption(`--${kind} must be an http: or https: URL, not "${url}".`);
  return { kind, url: new URL(url).href };
}

/** The canonical URL from which guarded pages load the manifest. */
function readGuard(text: string, { swarm, listening }: SeedNetwork): string {
  if (!isUrl(text) || !URL.canParse(text))
    throw badOption(`--guard must be the manifest's URL on your site, not "${text}".`);
  if (!swarm.token) throw badOption("--guard needs a token. Pass --token-file FILE.");
  if (listening) throw badOption("--guard cannot be combined with --listen: the overlay checks no tokens.");
  const { origin, pathname } = new URL(text);
  return origin + normalizePath(pathname);
}

/** A server can upload to more peers than a tab can. */
const MAX_CONNECTIONS = 200;
const UPLOAD_SLOTS = 64;

async function seed({ values, positionals, terminal }: Call<typeof ARGUMENTS>, output: Output) {
  const directory = onlyOne(positionals, "folder");
  if (directory === undefined) return seedLive(readStream(values), readNetwork(values), output);
  const source = values.manifest;
  if (values.playlist !== undefined)
    throw badOption(`A live stream needs no folder. Remove "${directory}", or --playlist.`);
  if (source === undefined) throw badOption("Missing manifest. Pass --manifest FILE or URL.");
  const network = readNetwork(values);
  const guard = values.guard && readGuard(values.guard, network);
  const { report, print } = output;
  const { listening } = network;
  const { manifest, content } = await load(source);
  if (manifest.live)
    throw badOption(
      `${source} is the manifest of a live stream, which needs no folder. Run: rivulet seed --manifest URL, with its URL on your site.`,
    );
  if (manifest.parts)
    throw badOption(
      `${source} is the index of a split manifest, which cannot be seeded. Write one manifest: use rivulet prepare --no-split, or rivulet manifest without --split.`,
    );
  const geometry = new Geometry(manifest);
  const folder = new SeededFolder(await resolveFolder(directory), geometry);
  await withPlatform(async (platform, defer) => {
    defer(() => folder.close());
    // First, because verifying a large folder takes minutes.
    const listener = listening && (await listen(platform, listening, directory));
    defer(() => listener?.close());
    const { have, ...found } = await folder.verify(!values.json && terminal.stderr);
    // Neither search hits nor file swarms use a `file:` URL.
    const url = isUrl(source) ? source : pathToFileURL(source).href;
    const base = parseUrl(manifest.base ?? "", url)?.href ?? url;
    const files = () =>
      filesOf(new ManifestIndex({ content, geometry, base, hasher: sha256 }), url, (_, piece) =>
        session.has(content, piece),
      );
    const { session, run }: SeedPeer = await openSeedPeer({
      ...network,
      platform,
      output,
      listener,
      files: listening?.searchable ? [...files()] : [],
      titleOf: guard ? (id) => (id === content ? { url: guard, admits: [content] } : undefined) : undefined,
      options: { maxConnections: MAX_CONNECTIONS, uploadSlots: UPLOAD_SLOTS },
      pieces: { verify: async () => undefined, keep: () => undefined, read: (piece) => folder.read(piece) },
    });
    session.input({ type: "content-added", content, geometry, have, origin: false, host: webHost(base) });
    const running = run();
    const { different, haveBytes, totalBytes } = found;
    report({ type: "checked", ...found });
    if (different.length > 0)
      print(`${different.length} file(s) differ from the manifest, or are missing: ${someOf(different)}.`);
    if (listener && listening) reportAddress(listener, listening, output);
    print(`Seeding ${formatBytes(haveBytes)} of ${formatBytes(totalBytes)}. Press Ctrl-C to stop.`);
    await running;
  });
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
