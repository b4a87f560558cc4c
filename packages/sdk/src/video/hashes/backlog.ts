import { second } from "../../base/time.ts";

/** The page reads one segment after the other, and does not say which is the last. */
const GAP_MS = second;

/** Whether the page is still giving the engine the segments that it loaded before the engine ran. */
export class Backlog {
  readonly #onChange: (hasBacklog: boolean) => void;
  #running = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(onChange: (hasBacklog: boolean) => void) {
    this.#onChange = onChange;
  }

  async during<Result>(work: Promise<Result>): Promise<Result> {
    if (this.#running++ === 0 && this.#timer === undefined) this.#onChange(true);
    this.close();
    try {
      return await work;
    } finally {
      if (--this.#running === 0) this.#timer = setTimeout(() => this.#end(), GAP_MS);
    }
  }

  close(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
  }

  #end(): void {
    this.#timer = undefined;
    this.#onChange(false);
  }
}
