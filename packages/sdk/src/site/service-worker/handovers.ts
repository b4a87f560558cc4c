import { second } from "../../base/time.ts";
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

/** What `rivulet-early.js` may take over of the latest response to each of its page's URLs. */
export class Handovers {
  readonly #offers = new Map<string, Promise<Handover | undefined>>();

  /** Call it as a response is begun. */
  offer(pageId: string, url: string, responding: Promise<{ readonly handover?: Handover }>): void {
    const key = offerKey(pageId, url);
    const offer = responding.then(
      ({ handover }) => handover,
      () => undefined,
    );
    const withdraw = () => this.#offers.get(key) === offer && this.#offers.delete(key);
    this.#offers.set(key, offer);
    void offer.then((handover) => (handover ? setTimeout(withdraw, OFFER_MS) : withdraw()));
  }

  /** Settles when that response has its headers. */
  async get(pageId: string, url: string): Promise<Handover | undefined> {
    return this.#offers.get(offerKey(pageId, url));
  }
}

function offerKey(pageId: string, url: string): string {
  return `${pageId} ${keyOf(url)}`;
}
