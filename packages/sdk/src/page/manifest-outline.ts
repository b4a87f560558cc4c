import { decodeBase64Url, toHex } from "../base/bytes.ts";
import type { ContentId } from "../base/ids.ts";
import { MAX_MANIFEST_BYTES } from "../content/limits.ts";
import { type ManifestPart, partPath } from "../content/manifest-parts.ts";
import { manifestSwarmId } from "../content/stream-swarms.ts";
import { normalizePath } from "../content/url-path.ts";
import { sha256 } from "../platform/crypto.ts";
import { pageUrl, resolveUrl } from "../platform/urls.ts";

export interface OutlinedFile {
  /** Below the manifest's base, whichever mirror was named. */
  readonly listedUrl: string;
  readonly sizeBytes: number;
  readonly mediaType: string | undefined;
  /** The Merkle root, in lower-case hex. */
  readonly root: string;
  /** The manifest's Last-Modified, ms since 1970. */
  readonly publishedAt: number | undefined;
  /** Only with `keepsHashes`. The piece hashes are in base64url. */
  readonly pieceBytes?: number;
  readonly pieces?: string | undefined;
}

/** What a manifest lists, for code without an engine. It is not validated, so no byte may be trusted by it. */
export interface Outline {
  readonly content: ContentId;
  readonly isLive: boolean;
  /** It is the index of a split manifest. */
  readonly isSplit: boolean;
  /** The content that has a URL's file. A live manifest, or a part, is taken to list every path that it could. */
  contentOf(url: string): ContentId | undefined;
  /** Ignores the URL's query. Undefined if the file is not listed, or if its part does not load. */
  fileOf(url: string): Promise<OutlinedFile | undefined>;
}

interface OutlineParts {
  readonly load: (url: string) => Promise<Response>;
  /** As the option `mirrors`. */
  readonly mirrors?: readonly string[] | undefined;
  /** The piece hashes are most of a manifest, so by default they are dropped. */
  readonly keepsHashes?: boolean;
}

interface ResourceJson {
  readonly path: string;
  readonly size: number;
  readonly type?: string;
  readonly root: string;
  readonly pieceLength: number;
  readonly pieces: string | undefined;
}

interface ManifestJson {
  readonly base?: string;
  readonly live?: { readonly stream: string };
  readonly parts?: readonly ManifestPart[];
  readonly resources: readonly ResourceJson[];
}

/** Undefined for a manifest that is missing, too large or malformed. */
export function loadOutline(url: string, parts: OutlineParts): Promise<Outline | undefined> {
  return readOutline(url, parts).catch(() => undefined);
}

async function readOutline(url: string, { load, mirrors = [], keepsHashes }: OutlineParts): Promise<Outline> {
  const response = await load(url);
  const bytes = new Uint8Array(await response.arrayBuffer());
  const { base = ".", live, parts = [], resources } = parse(bytes);
  // A response that a script has made has no URL.
  const manifestUrl = response.url || url;
  const folder = new URL(".", new URL(base, manifestUrl)).href;
  // One folder may contain another.
  const folders = [
    folder,
    ...mirrors.map((mirror) => resolveUrl(mirror, pageUrl()).href.replace(/\/?$/, "/")),
  ].sort((a, b) => b.length - a.length);
  const content = await manifestSwarmId(bytes, live, sha256);
  const publishedAt = Date.parse(response.headers.get("last-modified") ?? "") || undefined;
  const byPath = (all: readonly ResourceJson[]) =>
    new Map(all.map((one) => [one.path, keepsHashes ? one : { ...one, pieces: undefined }]));
  const files = byPath(resources);
  const filesOfParts: Record<ContentId, Promise<typeof files>> = {};

  const pathOf = (file: string) => {
    const found = folders.find((one) => file.startsWith(one));
    return found && normalizePath(file.slice(found.length).replace(/[?#].*/s, ""));
  };
  const contentOf = (file: string) => {
    const path = pathOf(file);
    if (!path) return undefined;
    return live || files.has(path) ? content : parts.filter(({ from }) => from <= path).pop()?.id;
  };
  const loadPart = async (id: ContentId) => {
    const part = await load(new URL(partPath(id), manifestUrl).href);
    return byPath(parse(new Uint8Array(await part.arrayBuffer())).resources);
  };
  const fileOf = async (file: string): Promise<OutlinedFile | undefined> => {
    const id = contentOf(file);
    if (!id) return undefined;
    if (id !== content) filesOfParts[id] ??= loadPart(id);
    const path = pathOf(file) ?? "";
    const resource = ((await filesOfParts[id]) ?? files).get(path);
    return (
      resource && {
        listedUrl: folder + path,
        sizeBytes: resource.size,
        mediaType: resource.type,
        root: toHex(decodeBase64Url(resource.root)),
        publishedAt,
        ...(keepsHashes && { pieceBytes: resource.pieceLength, pieces: resource.pieces }),
      }
    );
  };
  return {
    content,
    isLive: Boolean(live),
    isSplit: parts.length > 0,
    contentOf,
    fileOf: (file) => fileOf(file).catch(() => undefined),
  };
}

/** @throws for a manifest that is too large, as for one that is no JSON. */
function parse(bytes: Uint8Array): ManifestJson {
  return JSON.parse(bytes.length > MAX_MANIFEST_BYTES ? "" : new TextDecoder().decode(bytes));
}
