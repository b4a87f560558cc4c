import { MAX_TITLE_LENGTH } from "@rivulet/sdk/protocol";
import { FILE_ORIGIN } from "../../config/page-origin.ts";

/** A site and one of its titles. An empty name stands for everything that has no row of its own. */
export interface Place {
  readonly site: string;
  readonly title: string;
}

/** A site has no spaces. */
export function keyOf({ site, title }: Place): string {
  return `${site} ${title}`;
}

const ORIGIN = /^[a-z][a-z\d+.-]{0,30}:\/\/[\w.:[\]-]{1,260}$/i;

/** Firefox and Safari give an extension a random id in each installation, which would identify the visitor. */
const PERSONAL = /^(moz|safari-web)-extension:/i;

/** Empty for programs, sandboxed frames, personal origins, and hosts that no browser would send. */
export function siteName(origin: string): string {
  return origin === FILE_ORIGIN || (ORIGIN.test(origin) && !PERSONAL.test(origin)) ? origin : "";
}

/** A title without what may be secret or may disguise it: credentials, query, path parameters, invisible characters. */
export function titleName(reported = ""): string {
  return reported
    .slice(0, MAX_TITLE_LENGTH)
    .replace(/[\p{C}\p{Zl}\p{Zp}]/gu, "")
    .replace(/(?:[?#]|%3f).*/i, "")
    .replace(/(^|\/\/)[^/]*@/g, "$1")
    .replace(/^[a-z][a-z\d+.-]*:\/\//i, "")
    .replace(/;[^/]*/g, "")
    .trim();
}

/**
 * Whether a title is known not to be one person's URL. A reload or a reconnect looks like a second visit, so visits that
 * follow each other prove it only if they come from several addresses.
 */
export interface Publicity {
  /** Two pages have played it at the same time. */
  isShared: boolean;
  /** One of 16 bits for each address that reported it: too coarse to identify any. */
  marks: number;
}

const MIN_MARKS = 3;

export function isPublic({ isShared, marks }: Publicity): boolean {
  let count = 0;
  for (let rest = marks; rest !== 0; rest &= rest - 1) count += 1;
  return isShared || count >= MIN_MARKS;
}

export function shownTitle(row: Place & Publicity): string {
  return isPublic(row) ? row.title : "";
}

/** Four bits of FNV-1a. It is the same in all processes, so that their marks can be merged. */
export function markOf(address: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < address.length; at++) hash = Math.imul(hash ^ address.charCodeAt(at), 0x01000193);
  return 1 << (hash & 15);
}
