import { Spans } from "../../base/spans.ts";
import { isDecoded } from "../../content/decoded-files.ts";
import type { ResponseLoad } from "../../platform/loads.ts";

/**
 * What the leader tab knows of the browser's own requests for one listed file. It counts each byte from the origin once: an
 * estimate counts only what exceeds the reported responses, and a later report only what exceeds the estimates.
 */
export class ListedLoad {
  /** As the browser requests it, which is its key in the HTTP cache. */
  readonly url: string;
  /** The URL that the manifest has for it. */
  readonly listedUrl: string;
  readonly sizeBytes: number;
  /** The bytes that its players have buffered, roughly. */
  readonly buffered = new Spans();
  /** Of those, the ones that were read from the HTTP cache. */
  readonly imported = new Spans();
  /** The Service Worker serves its players. */
  isServed = false;
  accept: string | null | undefined;
  isPersonal = false;
  /** Nothing more can be learnt from the HTTP cache. */
  isDone = false;
  /** A response was reported, so its bytes are counted. */
  hasResponse = false;
  readonly #count: (decodedBytes: number, wireBytes: number) => void;
  /** Encoded bytes of reported responses, also of those from the HTTP cache. */
  #reportedBytes = 0;
  /** Counted by an estimate, and not reported since. */
  #estimatedBytes = 0;

  constructor(
    file: Pick<ListedLoad, "url" | "listedUrl" | "sizeBytes">,
    count: (decodedBytes: number, wireBytes: number) => void,
  ) {
    this.url = file.url;
    this.listedUrl = file.listedUrl;
    this.sizeBytes = file.sizeBytes;
    this.#count = count;
  }

  /** What the Service Worker knows it by. */
  get name(): string {
    return isDecoded(this.listedUrl) ? this.listedUrl : this.url;
  }

  /** `isStored`: the engine has the file, so the browser has probably loaded it before. */
  responded(load: ResponseLoad, isStored: boolean): void {
    const { encodedBytes, decodedBytes } = load;
    const isRepeated = this.#reportedBytes >= encodedBytes || (isStored && this.#estimatedBytes === 0);
    const wireBytes = load.mayBeRevalidated && load.status === 200 && isRepeated ? 0 : load.wireBytes;
    const estimated = Math.min(this.#estimatedBytes, wireBytes);
    this.hasResponse = true;
    this.#estimatedBytes -= estimated;
    this.#reportedBytes += wireBytes || encodedBytes;
    this.#add(wireBytes - estimated, decodedBytes / encodedBytes);
  }

  /** The browser has loaded at least this much of the file. */
  loadedAtLeast(encodedBytes: number, decodedBytes = encodedBytes): void {
    const missing = Math.max(0, encodedBytes - this.#reportedBytes - this.#estimatedBytes);
    this.#estimatedBytes += missing;
    this.#add(missing, decodedBytes / encodedBytes);
  }

  #add(wireBytes: number, expansion: number): void {
    if (wireBytes > 0) this.#count(Math.round(wireBytes * expansion) || wireBytes, wireBytes);
  }
}
