import { minute } from "@rivulet/sdk/protocol";
import type { ServiceProblem } from "../../../monitoring/status.ts";
import type { Clock } from "./clock.ts";
import type { Failure, FailureCode } from "./failure.ts";
import { folderOf } from "./naming.ts";
import { quoted, withoutQuery } from "./quoting.ts";

/** Anybody can cause reports, so further ones of a kind are dropped until an older one has expired. */
const MAX_OF_KIND = 20;
/** A problem that has not recurred for this long is forgotten. */
const KEPT_MS = 60 * minute;
/** Playlists that one line names. */
const MAX_NAMED = 20;

/** Failures that the owner can fix, and whether they concern a whole host. A missing file is the viewer's mistake. */
const REPORTED: Partial<Record<FailureCode, "host" | "folder">> = {
  "resource-origin-not-allowed": "host",
  "address-not-allowed": "host",
  "redirect-not-allowed": "host",
  "too-many-redirects": "host",
  "origin-failed": "host",
  "origin-timeout": "host",
  "content-encoded": "host",
  "range-unsupported": "host",
  "resource-not-media": "host",
  "resource-private": "host",
  "resource-withheld": "folder",
  "resource-too-large": "folder",
  "resource-unstable": "folder",
  "origin-map-mismatch": "host",
  "too-many-bytes": "host",
  "too-many-fetches": "host",
};

/** Why streams are not shared: each cause is logged once, and listed for the status page. */
export class Problems {
  readonly #warn: (line: string) => void;
  readonly #clock: Clock;
  readonly #canonical: (url: string) => string;
  readonly #known = new Map<string, { readonly message: string; count: number; atMs: number }>();

  constructor(warn: (line: string) => void, clock: Clock, canonical: (url: string) => string) {
    this.#warn = warn;
    this.#clock = clock;
    this.#canonical = canonical;
  }

  /** The most frequent first. */
  get current(): ServiceProblem[] {
    this.#expire();
    const all = Array.from(this.#known.values(), ({ message, count }) => ({ message, count }));
    return all.sort((a, b) => b.count - a.count);
  }

  /** `key`: its first word is the kind. `text` has the fix, and no query. */
  report(key: string, text: string): void {
    const known = this.#known.get(key);
    if (!known) this.#expire();
    const kind = key.slice(0, key.indexOf(" ") + 1);
    if (!known && [...this.#known.keys()].filter((one) => one.startsWith(kind)).length >= MAX_OF_KIND) return;
    // A part of the path may be a token.
    const message = text.replace(/(?<=")https?:[^"]+/g, this.#canonical);
    const atMs = this.#clock.now();
    this.#known.set(key, { message: known?.message ?? message, count: (known?.count ?? 0) + 1, atMs });
    if (!known) this.#warn(`manifest service: ${message}`);
  }

  /** A stream's playlist or segment at this URL has failed. */
  failed(url: string, { code, status, bucketCode, message, forOwner = message }: Failure): void {
    const scope = REPORTED[code];
    if (scope)
      this.report(
        `${code} ${bucketCode ?? status} ${scope === "host" ? new URL(url).origin : folderOf(url)}`,
        forOwner,
      );
  }

  /** An address has reached one of its limits. */
  limited({ code, message }: Failure): void {
    this.report(`${code} ${message}`, `an address is refused, which affects no other: ${message}`);
  }

  /** A request ended before the hashes that its player waits for were known. */
  slow(name: string): void {
    this.report(
      `slow ${new URL(name).origin}`,
      `hashes of ${quoted(folderOf(name))} were not ready in time, so viewers loaded from the origin. ` +
        "The origin responds slowly, or this process is overloaded.",
    );
  }

  /** A viewer's segment has other bytes than this server's. */
  differs(name: string, isMapped: boolean): void {
    const ofMap = isMapped
      ? "The CDN may have other bytes than --origin-map, as after a failover to another encoder. "
      : "";
    this.report(
      `differs ${folderOf(name)}`,
      `a viewer got other bytes from ${quoted(folderOf(name))} than this server, and stays with the origin. ${ofMap}` +
        "Segments that differ by cookie, by region or with each request cannot be shared: make them the same for all, " +
        "or name the folder in --manifest-exclude.",
    );
  }

  /** Two viewers' URLs of this segment have got different bytes. */
  varies(name: string): void {
    this.report(
      `varies ${folderOf(name)}`,
      `viewers' URLs of ${quoted(folderOf(name))} give different bytes, so only viewers with the same bytes share them. ` +
        "If each viewer has a watermark, name the folder in --manifest-exclude.",
    );
  }

  /** A page without sequence numbers has requested this live segment, whose name is used again and again. */
  ring(name: string): void {
    this.report(
      `ring ${folderOf(name)}`,
      `${quoted(folderOf(name))} reuses a few segment names in a ring, so pages that send no sequence numbers load them from the origin. ` +
        "Pass `sequence` in a custom loader's `playback.segments`.",
    );
  }

  /** `name`: of a live segment. `why`: sentences. */
  unpushed(name: string, why: string): void {
    this.report(
      `unpushed ${folderOf(name)}`,
      `hashes of ${quoted(folderOf(name))} are not pushed, so each live viewer requests them, and a process carries fewer viewers. ${why}`,
    );
  }

  /** A viewer who has met nobody has this parameter in its segments' URLs, and a token in the playlist's. */
  token(playlist: URL, name: string): void {
    const rule = playlist.pathname.includes(`/${name}=`)
      ? `--manifest-ignore-path "/${name}=[^/]*"`
      : `--manifest-ignore-query ${name}`;
    this.report(
      `token ${playlist.origin} ${name}`,
      `stream URLs of ${quoted(playlist.origin)} have "${name}". If that differs between viewers, they cannot find each other: set ${rule}.`,
    );
  }

  /** `uris`: playlists of a stream, if any. `reason`: the end of a sentence. */
  leftOut(stream: URL, uris: readonly string[], reason: string): void {
    if (uris.length === 0) return;
    const name = withoutQuery(stream.href);
    const names = uris.slice(0, MAX_NAMED).map(withoutQuery);
    const more = uris.length > MAX_NAMED ? ` and ${uris.length - MAX_NAMED} more` : "";
    this.report(
      `left-out ${this.#canonical(stream.href)} ${reason}`,
      `${uris.length} playlist(s) of ${name} are left out, because ${reason}: ${names.join(", ")}${more}.`,
    );
  }

  #expire(): void {
    const oldest = this.#clock.now() - KEPT_MS;
    for (const [key, { atMs }] of this.#known) if (atMs < oldest) this.#known.delete(key);
  }
}
