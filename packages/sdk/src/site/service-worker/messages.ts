import type { ListedFiles } from "../../client/manifest/listed-files.ts";
import type { Availability } from "../../client/responses/adoption.ts";
import type { RemoteFetchReply, RemoteFetchRequest } from "../tabs/messages.ts";

/*
 * Messages between pages and the Service Worker. The field `rivulet` marks them among a site's other messages. Page and
 * worker may be of different releases: names and fields must stay as they are.
 *
 *   page                          worker
 *     here  ─────────────────────▶       is Rivulet part of this worker? `here` over the port that is sent along means yes
 *     claim ─────────────────────▶       take control of pages that were loaded before the worker
 *           ◀─────────────────────  who  the worker was started again, and asks which page leads
 *     playing ───────────────────▶       what the page's players began to load while the worker did not see it
 *     lead  ─────────────────────▶       this page leads; its engine is reached over the port that is sent along:
 *           ◀─────────────────────  serving: listed files are answered from now on
 *     company ───────────────────▶       whether there are other viewers
 *           ◀─────────────────────  available?: how much of a byte range the store and peers have
 *     available ─────────────────▶
 *           ◀─────────────────────  ask, more, cancel   (tabs/messages.ts)
 *     taken, head, bytes … ──────▶
 *           ◀─────────────────────  adopt: bytes that came from the network
 *           ◀─────────────────────  used: bytes that the worker read from the store
 *     had   ─────────────────────▶       what the store has, and whether the browser's own cache has it too
 *     read  ─────────────────────▶       get a file from the browser's own cache
 *           ◀─────────────────────  its bytes, over the port that was sent along
 *     mark  ─────────────────────▶       URLs that the page marked
 *           ◀─────────────────────  marked, over the port that was sent along
 *           ◀─────────────────────  wake, while answers are under way
 *     awake ─────────────────────▶       keeps the browser from ending the worker
 *     clients ───────────────────▶       which pages and Web Workers does the worker control?
 *           ◀─────────────────────  their URLs, over the port that was sent along
 *     forget ────────────────────▶       the visitor has withdrawn their consent
 *           ◀─────────────────────  forgotten, over the port that was sent along
 *     leave ─────────────────────▶       this page has no engine (any more)
 */

export type ToServiceWorker =
  | { readonly rivulet: "here" }
  | {
      readonly rivulet: "claim";
      /** URLs of what the page's players have started to load. */
      readonly media: readonly string[];
      /** False: nothing may be written on disk. */
      readonly keep: boolean;
    }
  | { readonly rivulet: "playing"; readonly media: readonly string[] }
  | {
      readonly rivulet: "lead";
      /** URL of the manifest. */
      readonly manifest: string;
      readonly catalogue: ListedFiles;
      /** False: nothing may be written on disk. */
      readonly keep: boolean;
      /** As in `company`; null while it is not known. Earlier releases do not send it. */
      readonly company?: boolean | null;
      /** The page replies to `available?`. Earlier releases do not. */
      readonly tellsAvailability?: boolean;
      /** The site's owner lets files wait for peers (`patienceMs`). */
      readonly waitsForPeers?: boolean;
    }
  | { readonly rivulet: "had"; readonly urls: readonly string[]; readonly isCached: boolean }
  /** The answer is null when the file is not in the browser's cache. */
  | { readonly rivulet: "read"; readonly url: string }
  /** The site's owner vouches that these files are as listed. */
  | { readonly rivulet: "mark"; readonly urls: readonly string[] }
  | { readonly rivulet: "clients" }
  | { readonly rivulet: "awake" }
  | { readonly rivulet: "forget" }
  | { readonly rivulet: "leave"; readonly manifest: string };

export interface ToPage {
  readonly rivulet: "who" | "wake";
}

/** From the worker, over the leader's port. */
export type ServiceWorkerMessage =
  | RemoteFetchRequest
  | { readonly type: "serving"; readonly version?: string }
  | {
      readonly type: "available?";
      readonly id: number;
      readonly url: string;
      readonly start: number;
      readonly end: number;
    }
  /** These bytes, from byte `offset` on, were given to a page as the network brought them. */
  | {
      readonly type: "adopt";
      readonly url: string;
      readonly offset: number;
      readonly bytes: Uint8Array;
    }
  /** Bytes [start, end) were given to a page from the store. */
  | {
      readonly type: "used";
      readonly url: string;
      readonly start: number;
      readonly end: number;
      readonly from: "store";
    };

/** To the worker, over the leader's port. */
export type PageMessage =
  | RemoteFetchReply
  | { readonly type: "available"; readonly id: number; readonly availability: Availability }
  /** Whether there are other viewers, connected or being dialled; undefined while that is not known. */
  | { readonly type: "company"; readonly company: boolean | undefined };
