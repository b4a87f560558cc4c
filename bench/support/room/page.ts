// The page's script, the same for each library: a member sends "hello" to each new member, and records what it receives.

export type Payload = string | Uint8Array<ArrayBuffer>;

export interface RoomAddress {
  readonly port: number;
  /** Rivulet's invite URL, which the other libraries use as the room name. */
  readonly room: string;
}

export interface MemberEvents {
  onMember(id: string): void;
  onMessage(value: Payload | ArrayBuffer, from: string): void;
}

/** To one member, or to all. */
type Send = (value: Payload, to?: string) => void;

export type Join = (address: RoomAddress, events: MemberEvents) => Send;

const PATIENCE_MS = 60_000;

export class BenchMember {
  /** How long the library's script ran when the page loaded. */
  readonly loadMs = performance.measure("load", "before-library").duration;
  readonly #join: Join;
  /** By member, ms since the join call. */
  readonly #greetings = new Map<string, number>();
  #received: { readonly at: number; readonly bytes: BufferSource } | undefined;
  #send: Send | undefined;
  #onHeard: (() => void) | undefined;

  constructor(join: Join) {
    this.#join = join;
  }

  join(address: RoomAddress): void {
    const start = performance.now();
    this.#send = this.#join(address, {
      onMember: (id) => this.#send?.("hello", id),
      onMessage: (value, from) => {
        if (typeof value !== "string") this.#received = { at: Date.now(), bytes: value };
        else if (!this.#greetings.has(from)) this.#greetings.set(from, performance.now() - start);
        // Chromium may lose what is sent the moment a channel opens, and PeerJS sends then.
        if (value === "hello") this.#send?.("hello to you", from);
        this.#onHeard?.();
      },
    });
  }

  greetedBy(count: number): Promise<number[]> {
    return this.#heard(() => (this.#greetings.size >= count ? [...this.#greetings.values()] : undefined));
  }

  /** `at` is by `Date.now()`, which all pages share. */
  async sendRandom(sizeBytes: number): Promise<{ at: number; hash: string }> {
    const bytes = new Uint8Array(sizeBytes);
    for (let at = 0; at < sizeBytes; at += 65_536) crypto.getRandomValues(bytes.subarray(at, at + 65_536));
    const hash = await hashOf(bytes);
    const at = Date.now();
    this.#send?.(bytes);
    return { at, hash };
  }

  receivedAt(): Promise<number> {
    return this.#heard(() => this.#received?.at);
  }

  async receivedHash(): Promise<string> {
    return hashOf(await this.#heard(() => this.#received?.bytes));
  }

  /** Does not poll, which would take time from the pages that are measured. */
  #heard<Seen>(look: () => Seen | undefined): Promise<Seen> {
    return new Promise((resolve, reject) => {
      setTimeout(
        () => reject(new Error(`A message is missing, after ${this.#greetings.size} hellos.`)),
        PATIENCE_MS,
      );
      this.#onHeard = () => {
        const seen = look();
        if (seen !== undefined) resolve(seen);
      };
      this.#onHeard();
    });
  }
}

async function hashOf(bytes: BufferSource): Promise<string> {
  return new Uint8Array(await crypto.subtle.digest("SHA-256", bytes)).join();
}
