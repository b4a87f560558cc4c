type Listener = (value: unknown) => void;

/** The events of a stream, without buffering or a writable side: Rivulet calls `send` and handles backpressure itself. */
class Duplex {
  // Both sides count as ended, so that `destroy` does not try to end them.
  readonly _readableState = { ended: true };
  readonly _writableState = { finished: true };
  readonly #listeners = new Map<string, readonly Listener[]>();

  on(event: string, listener: Listener): void {
    this.#listeners.set(event, [...(this.#listeners.get(event) ?? []), listener]);
  }

  emit(event: string, value?: unknown): void {
    for (const listener of this.#listeners.get(event) ?? []) listener(value);
  }

  push(data: unknown): void {
    this.emit("data", data);
  }

  // With trickle ICE, simple-peer uses these two only for `finish`, an event of the writable side.
  once(): void {}
  removeListener(): void {}
}

module.exports = { Duplex };
