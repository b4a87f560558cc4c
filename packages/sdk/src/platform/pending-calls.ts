import type { RivuletError } from "../base/errors.ts";

interface PendingCall {
  readonly resolve: (result: never) => void;
  readonly reject: (error: RivuletError) => void;
}

/** Calls to a worker or another tab that await their response. A response to an unknown or settled id is ignored. */
export class PendingCalls {
  readonly #calls = new Map<number, PendingCall>();
  #lastId = 0;

  /** `send` posts the request under the given id. If it throws, the call fails with that error. */
  start<Result>(send: (id: number) => void): Promise<Result> {
    const id = ++this.#lastId;
    return new Promise<Result>((resolve, reject) => {
      this.#calls.set(id, { resolve, reject });
      send(id);
    }).finally(() => this.#calls.delete(id));
  }

  resolve(id: number, result: unknown): void {
    this.#calls.get(id)?.resolve(result as never);
  }

  reject(id: number, error: RivuletError): void {
    this.#calls.get(id)?.reject(error);
  }

  rejectAll(error: RivuletError): void {
    for (const { reject } of this.#calls.values()) reject(error);
  }
}
