import { mediaTypeOf } from "../base/http.ts";

/** By the name, since a manifest need not give media types. A glTF file names others as a script does. */
export function kindOf(url: string): "page" | "style" | "script" | "media" | "other" | undefined {
  const type = mediaTypeOf(url.replace(/[?#].*/s, ""));
  if (!type) return undefined;
  if (type === "text/html") return "page";
  if (type === "text/css") return "style";
  if (/javascript|gltf\+json/.test(type)) return "script";
  return /^(audio|video)\/|mpegurl|dash/.test(type) ? "media" : "other";
}

export function mayLoadOthers(url: string): boolean {
  return ["page", "style", "script"].includes(kindOf(url) ?? "");
}

/** True for a file that a page may load as a whole. */
export function isAsset(url: string): boolean {
  return (
    !["page", "media"].includes(kindOf(url) ?? "") && !/\.(zip|gz|tgz|dmg|exe|iso|pdf|map|md)$/i.test(url)
  );
}
