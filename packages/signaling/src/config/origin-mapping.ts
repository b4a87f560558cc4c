import type { ReadText } from "./option-kinds.ts";

/** An http or https URL without query or login, as `URL.href` writes it. */
export const urlPrefix: ReadText = (text) => {
  if (!/^https?:\/\/[^*?#]+$/i.test(text) || !URL.canParse(text)) return undefined;
  const { href, username, password } = new URL(text);
  return username === "" && password === "" ? href : undefined;
};

/** One entry of `--origin-map`. The URLs end with a slash, and so does a path in a bucket. */
export type OriginMapping = { readonly prefix: string } & (
  | { readonly type: "folder"; readonly path: string }
  | { readonly type: "url"; readonly url: string }
  | { readonly type: "bucket"; readonly bucket: string; readonly path: string }
);

/** Reads `PREFIX=DIR`, `PREFIX=URL` or `PREFIX=s3://BUCKET/PATH`. */
export function readOriginMapping(text: string): OriginMapping | undefined {
  const [, given = "", target = ""] = /^([^=]+)=(.+)$/s.exec(text) ?? [];
  const prefix = asFolder(given);
  if (prefix === undefined || /\p{Cc}/u.test(target)) return undefined;
  if (!target.includes("://")) return { prefix, type: "folder", path: target };
  const [, bucket, path = ""] = /^s3:\/\/(\w[\w.-]*)(?:\/(.*))?$/i.exec(target) ?? [];
  if (bucket) return { prefix, type: "bucket", bucket, path: path.replace(/[^/]$/, "$&/") };
  const url = asFolder(target);
  return url === undefined ? undefined : { prefix, type: "url", url };
}

export const originMapping: ReadText = (text) => (readOriginMapping(text) ? text : undefined);

/** The origins of `--origins` and of `--origin-map` together. */
export function servedOrigins(options: {
  readonly origins: readonly string[];
  readonly originMap: readonly string[];
}): string[] {
  const mapped = options.originMap.flatMap((text) => readOriginMapping(text) ?? []);
  return [...new Set([...options.origins, ...mapped.map(({ prefix }) => new URL(prefix).origin)])];
}

function asFolder(text: string): string | undefined {
  return urlPrefix(text)?.replace(/\/?$/, "/");
}
