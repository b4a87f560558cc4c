import { fromHex } from "../../base/bytes.ts";
import { dropOldest } from "../../base/drop-oldest.ts";
import { second } from "../../base/time.ts";
import { loadOutline } from "../../client/manifest/outline.ts";
import { resultWithin } from "../../platform/timers.ts";
import { keyOf } from "../../platform/urls.ts";
import type { Bypass } from "../../protocol/advice/file-advice.ts";
import type { EarlyPlayers } from "./early-players.ts";
import type { KnownManifests } from "./listed-files.ts";
import { fetchNetwork } from "./network.ts";
import { type OriginHeads, type ValidatedFile, Validation } from "./validation.ts";

const MAX_PLAYERS = 100;
/** A player waits no longer for a manifest that the page is still loading. */
const MANIFEST_WAIT_MS = second / 2;

/** The size of a file that the Service Worker can serve, or why it cannot. */
export type Admission = number | Bypass | "unlisted";

interface Parts {
  readonly manifests: Pick<KnownManifests, "find">;
  readonly earlyPlayers: Pick<EarlyPlayers, "namedBy">;
  readonly heads: OriginHeads;
}

/**
 * Decides which players with a file on another origin the Service Worker serves. No script can read the responses to an element
 * without `crossorigin`, and CORS hides their Content-Range from all. So it requests such a file with CORS and without cookies
 * instead, once a probe has shown that this brings the listed file.
 */
export class CrossOriginPlayers {
  readonly #parts: Parts;
  readonly #admissions = new Map<string, Promise<Admission>>();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** Probes once for each page and file. `request`: see `withCors`. */
  admit(page: string, request: Request): Promise<Admission> {
    const key = `${page} ${keyOf(request.url)}`;
    const admission = this.#admissions.get(key) ?? this.#probe(request);
    dropOldest(this.#admissions.set(key, admission), MAX_PLAYERS);
    return admission;
  }

  /** For a player that has begun. Undefined if a restart has lost it. */
  async sizeOf(page: string, url: string): Promise<number | undefined> {
    const admission = await this.#admissions.get(`${page} ${keyOf(url)}`);
    return typeof admission === "number" ? admission : this.#parts.manifests.find(url)?.sizeBytes;
  }

  async #probe(request: Request): Promise<Admission> {
    const { manifests, heads } = this.#parts;
    const file =
      manifests.find(request.url) ?? (await resultWithin(MANIFEST_WAIT_MS, this.#outlined(request.url)));
    if (!file) return "unlisted";
    return (await new Validation(request, file, heads).admit()) ?? file.sizeBytes;
  }

  /** On a first visit, no engine has reported the manifest yet. The page has just loaded it. */
  async #outlined(url: string): Promise<ValidatedFile | undefined> {
    const named = this.#parts.earlyPlayers.namedBy(url);
    const load = (manifest: string) => fetchNetwork(manifest, { cache: "force-cache" });
    const outline = named && (await loadOutline(named.manifest, { load, mirrors: named.mirrors }));
    const file = await outline?.fileOf(url);
    const about = { url: keyOf(url), isOptedIn: false, isCurrent: async () => true };
    return file && { ...file, ...about, root: fromHex(file.root) };
  }
}

/** A player's request with CORS and without cookies. Its other headers could cause a preflight. */
export function withCors({ url, headers, referrer, referrerPolicy }: Request): Request {
  const range = headers.get("range");
  return new Request(url, { headers: range === null ? {} : { range }, referrer, referrerPolicy });
}
