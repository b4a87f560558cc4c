import { second } from "../../base/time.ts";
import type { WholeFile } from "../../bodies/whole-file.ts";
import { keyOf } from "../../platform/urls.ts";

/** The record that a response's body is read from. A page reads it in half the time that the body takes to get there. */
export interface Handover {
  readonly file: WholeFile;
  /** That of the response. */
  readonly version: string;
  /** The page has cancelled the body. Firefox would not tell its source. */
  readonly taken: () => void;
}

/** A page asks as soon as it has the headers. A Blob that is held keeps its space on disk. */
const OFFER_MS = 10 * second;

/** What `rivulet-early.js` may take over of the latest response to each of its page's URLs. */
export class Handovers {
  readonly #offers = new Map<string, Handover>();

  /** Call it for each response, with undefined for one that is no record. */
  offer(pageId: string, url: string, handover: Handover | undefined): void {
    const key = offerKey(pageId, url);
    if (!handover) return void this.#offers.delete(key);
    this.#offers.set(key, handover);
    setTimeout(() => this.#offers.get(key) === handover && this.#offers.delete(key), OFFER_MS);
  }

  /** `version`: that of the page's response, which need not be the latest. */
  get(pageId: string, url: string, version: string): Handover | undefined {
    const offer = this.#offers.get(offerKey(pageId, url));
    return offer?.version === version ? offer : undefined;
  }
}

function offerKey(pageId: string, url: string): string {
  return `${pageId} ${keyOf(url)}`;
}
