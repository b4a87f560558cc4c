import { ignoring } from "../../content/stream-urls.ts";
import { keyOf } from "../../platform/urls.ts";

/** Which URLs the site's owner declares to have the same bytes. Part of the stored `ListedFiles`. */
export interface UrlRules {
  /** The folder that the manifest's paths are relative to. */
  readonly folder: string;
  /** These three are the options of their names. The folder and its mirrors are absolute, and end with a slash. */
  readonly mirrors: readonly string[];
  readonly ignoreQuery: readonly string[];
  readonly ignorePath: readonly string[];
}

/** Values by listed URL. Another URL finds one only by the owner's rules; engine, tabs and Service Worker all look up here. */
export class UrlMap<Value> {
  /** The same string for all URLs that the rules declare to be one file. */
  readonly canonical: (url: string) => string;
  readonly #hasRules: boolean;
  readonly #values = new Map<string, Value>();
  /** Listed URLs that have a token or version themselves, by their canonical form. */
  readonly #variants = new Map<string, Set<string>>();

  /** All keys are written as `keyOf` has them. */
  constructor(rules: UrlRules | undefined, entries: Iterable<readonly [key: string, value: Value]> = []) {
    this.canonical = rules ? canonicalizer(rules) : keyOf;
    this.#hasRules = rules !== undefined;
    for (const [key, value] of entries) this.set(key, value);
  }

  get size(): number {
    return this.#values.size;
  }

  get(url: string): Value | undefined {
    const exact = this.#values.get(keyOf(url));
    if (exact !== undefined || !this.#hasRules) return exact;
    const canonical = this.canonical(url);
    // Of several listed versions none is preferred.
    const [variant = "", another] = this.#variants.get(canonical) ?? [];
    return this.#values.get(canonical) ?? (another ? undefined : this.#values.get(variant));
  }

  set(key: string, value: Value): void {
    this.#values.set(key, value);
    const canonical = this.#hasRules ? this.canonical(key) : key;
    if (canonical !== key)
      this.#variants.set(canonical, (this.#variants.get(canonical) ?? new Set<string>()).add(key));
  }

  delete(key: string): void {
    this.#values.delete(key);
    const canonical = this.canonical(key);
    const variants = this.#variants.get(canonical);
    if (variants?.delete(key) && variants.size === 0) this.#variants.delete(canonical);
  }

  [Symbol.iterator](): IterableIterator<[key: string, value: Value]> {
    return this.#values.entries();
  }
}

function canonicalizer({ folder, mirrors, ...rules }: UrlRules): (url: string) => string {
  const withoutIgnored = ignoring(rules);
  const withoutTokens = (url: string) => withoutIgnored(keyOf(url));
  const own = withoutTokens(folder);
  // One folder may contain another.
  const folders = [own, ...mirrors.map(withoutTokens)].sort((a, b) => b.length - a.length);
  return (url) => {
    const bare = withoutTokens(url);
    const found = folders.find((one) => bare.startsWith(one));
    return found ? own + bare.slice(found.length) : bare;
  };
}
