import type { Conditions, SharingLimit } from "#sdk/platform/conditions.ts";

/** Conditions that the test changes. */
export class ChangingConditions implements Conditions {
  readonly because: Conditions["because"] = [];
  readonly relayOnly: boolean = false;
  readonly #listeners = new Set<(sharingLimit: SharingLimit) => void>();
  sharingLimit: SharingLimit;

  constructor(sharingLimit: SharingLimit) {
    this.sharingLimit = sharingLimit;
  }

  become(sharingLimit: SharingLimit): void {
    this.sharingLimit = sharingLimit;
    for (const listener of this.#listeners) listener(sharingLimit);
  }

  onChange(listener: (sharingLimit: SharingLimit) => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }
}
