import { second } from "../../base/time.ts";
import { deferred, within } from "../../platform/timers.ts";
import { keyOf } from "../../platform/urls.ts";
import type { ServedFile } from "./messages.ts";

/** The record that a response's body is read from. A page reads it in half the time that the body takes to get there. */
export interface Handover {
  readonly file: ServedFile;
  /** The page has cancelled the body. Firefox would not tell its source. */
  readonly taken: () => void;
}

/** A page asks as it sends its request. A Blob that is held keeps its space on disk. */
const OFFER_MS = 10 * second;
/** The request and the message take different ways, and either may arrive first. */
const REQUEST_WAIT_MS = second / 5;

interface Offer {
  readonly handover: Promise<Handover | undefined>;
  /** The page has requested the URL more than once, so this response may be one that it still reads. */
  readonly isAmbiguous: boolean;
}

/** What `rivulet-early.js` may take over of the latest response to each of its page's URLs. */
export class Handovers {
  readonly #offers = new Map<string, Offer>();
  #change = deferred();

  /** Call it as a response is begun. */
  offer(pageId: string, url: string, responding: Promise<{ readonly handover?: Handover }>): void {
    const key = offerKey(pageId, url);
    const handover = responding.then(
      (served) => served.handover,
      () => undefined,
    );
    const offer = { handover, isAmbiguous: this.#offers.has(key) };
    this.#offers.set(key, offer);
    this.#change.resolve();
    this.#change = deferred();
    void handover.then(() =>
      setTimeout(() => this.#offers.get(key) === offer && this.#offers.delete(key), OFFER_MS),
    );
  }

  /** Settles when that response has its headers. */
  async get(pageId: string, url: string): Promise<Handover | undefined> {
    return this.#offers.get(offerKey(pageId, url))?.handover;
  }

  /** The page reads the record itself. */
  async taken(pageId: string, url: string): Promise<void> {
    const key = offerKey(pageId, url);
    const offer = this.#offers.get(key);
    if (!offer || offer.isAmbiguous) return;
    this.#offers.delete(key);
    (await offer.handover)?.taken();
  }

  /** Settles when the page's request has arrived, or will not. */
  async requested(pageId: string, url: string): Promise<void> {
    const until = Date.now() + REQUEST_WAIT_MS;
    while (!this.#offers.has(offerKey(pageId, url)) && Date.now() < until)
      await within(until - Date.now(), this.#change.promise);
  }
}

function offerKey(pageId: string, url: string): string {
  return `${pageId} ${keyOf(url)}`;
}
