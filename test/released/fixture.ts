import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { fromHex } from "#sdk/base/bytes.ts";

/** The bytes of files, by path. */
export type Files = Record<string, Uint8Array>;

/** Reads `fixtures/NAME.json`, in which `{ "$hex": … }` and `{ "$gzip": base64 }` stand for bytes. */
export function fixture<Content>(name: string): Content {
  const text = readFileSync(new URL(`./fixtures/${name}.json`, import.meta.url), "utf8");
  return JSON.parse(text, (_, value) => {
    if (value?.$hex !== undefined) return fromHex(value.$hex);
    return value?.$gzip ? new Uint8Array(gunzipSync(Buffer.from(value.$gzip, "base64"))) : value;
  });
}

/** Leaves out the fields that were added since the release, at any depth, so that the rest can be compared. */
export function withoutAdditions(current: unknown, released: unknown): unknown {
  if (!isObject(current) || !isObject(released)) return current;
  if (Array.isArray(current)) return current.map((item, i) => withoutAdditions(item, released[i]));
  return Object.fromEntries(
    Object.keys(released).map((key) => [key, withoutAdditions(current[key], released[key])]),
  );
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null;
}

export function missingFrom<Name>(current: readonly Name[], released: readonly Name[]): Name[] {
  return released.filter((name) => !current.includes(name));
}
