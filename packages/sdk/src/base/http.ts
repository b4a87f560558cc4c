import { hasOwn } from "./compat.ts";

/** True for a status that is worth retrying. 501 and 505 are permanent: they mean unsupported (RFC 9110 §15.6). */
export function isTransientStatus(status: number): boolean {
  return status === 408 || status === 429 || (status >= 500 && status !== 501 && status !== 505);
}

const COMPRESSED_FORMATS =
  /^(video\/|audio\/(?!(x-)?wav)|image\/(avif|gif|jpeg|png|webp)|font\/woff|application\/(zip|gzip|zstd))/;

/** False for formats that are already compressed, which servers send without a content encoding. */
export function isCompressible(mediaType: string | undefined): boolean {
  return !COMPRESSED_FORMATS.test(mediaType ?? "");
}

/** True for the path of an HLS or DASH segment, by the extensions that only those have. */
export function isSegmentPath(path: string): boolean {
  return /\.(ts|m4s)(\?|$)/.test(path);
}

/**
 * True for a path or URL of a file that is stored compressed. Servers may send it with a Content-Encoding, and the
 * browser then decodes it to other bytes than the manifest lists.
 */
export function isPrecompressed(path: string): boolean {
  return /\.(gz|br|zst|svgz|unityweb)(\?|$)/i.test(path);
}

/**
 * `Vary` headers that do not change the file: what is compressed for the transfer is the same afterwards, CDNs send `Origin`
 * for the sake of CORS, and a browser's `User-Agent` stays as it is.
 */
const HARMLESS_VARY = /^(accept-encoding|origin|access-control-request-\w+|user-agent|)$/i;

/** True for a `Vary` header by which visitors may get different bytes. */
export function variesByVisitor(vary: string | null): boolean {
  return (vary ?? "").split(",").some((name) => !HARMLESS_VARY.test(name.trim()));
}

/** True for a `Cache-Control` header that makes the whole response private, and not only some of its headers. */
export function hasPrivateDirective(cacheControl: string | null | undefined): boolean {
  return /\bprivate\b(?!=)/i.test(cacheControl ?? "");
}

/** By file extension. From the IANA registry, and from the specifications of MPEG-DASH and HLS. */
const MEDIA_TYPES: Readonly<Record<string, string>> = {
  aac: "audio/aac",
  avif: "image/avif",
  bmp: "image/bmp",
  css: "text/css",
  csv: "text/csv",
  flac: "audio/flac",
  gif: "image/gif",
  glb: "model/gltf-binary",
  gltf: "model/gltf+json",
  htm: "text/html",
  html: "text/html",
  ico: "image/vnd.microsoft.icon",
  jpeg: "image/jpeg",
  jpg: "image/jpeg",
  js: "text/javascript",
  json: "application/json",
  m3u8: "application/vnd.apple.mpegurl",
  m4a: "audio/mp4",
  m4s: "video/iso.segment",
  m4v: "video/mp4",
  map: "application/json",
  md: "text/markdown",
  mjs: "text/javascript",
  mov: "video/quicktime",
  mp3: "audio/mpeg",
  mp4: "video/mp4",
  mpd: "application/dash+xml",
  oga: "audio/ogg",
  ogg: "audio/ogg",
  ogv: "video/ogg",
  opus: "audio/ogg",
  otf: "font/otf",
  pdf: "application/pdf",
  png: "image/png",
  svg: "image/svg+xml",
  // A transport stream segment: folders that are published hold no TypeScript sources.
  ts: "video/mp2t",
  ttf: "font/ttf",
  txt: "text/plain",
  vtt: "text/vtt",
  wasm: "application/wasm",
  wav: "audio/wav",
  webm: "video/webm",
  webmanifest: "application/manifest+json",
  webp: "image/webp",
  woff: "font/woff",
  woff2: "font/woff2",
  xml: "application/xml",
  zip: "application/zip",
};

/** The media type for a file's name; undefined when the browser should decide. */
export function mediaTypeOf(name: string): string | undefined {
  const extension = /\.([^./]+)$/.exec(name)?.[1]?.toLowerCase() ?? "";
  return hasOwn(MEDIA_TYPES, extension) ? MEDIA_TYPES[extension] : undefined;
}
