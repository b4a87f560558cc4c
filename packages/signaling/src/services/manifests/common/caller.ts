import type { IncomingMessage } from "node:http";
import type { Failure } from "./failure.ts";

/** The client on whose behalf the service fetches. */
export interface Caller {
  /** Its rate-limit key; see `addressKey`. */
  readonly address: string;
  /** The origin of its page, which the service names as that page does. Undefined for a program. */
  readonly site: string | undefined;
  readonly session?: Session | undefined;
  /** Which URLs its token allows, if the service requires one. */
  readonly allows?: ((url: string) => boolean) | undefined;
  /** When that token expires, in ms since the epoch. */
  readonly expiresAt?: number | undefined;
  /** Counts one fetch; a failure when the address has caused too many. */
  readonly charge: () => Failure | undefined;
  /** Likewise for a playlist that may be made up, and takes long to parse. */
  readonly chargePlaylist?: () => Failure | undefined;
}

const MAX_COOKIES = 16;
const MAX_COOKIE_LENGTH = 4096;

/** The cookies that the responses for one playlist URL have set for one address. A viewer's own cookies never reach the service. */
export class Session {
  /** The last time that its playlists were read for their cookies. */
  renewal: { readonly atMs: number; readonly done: Promise<unknown> } | undefined;
  readonly #id: string;
  readonly #onChange: () => void;
  /** By host name and cookie name. */
  readonly #cookies = new Map<string, { readonly hostname: string; readonly pair: string }>();

  constructor(id: string, onChange: () => void) {
    this.#id = id;
    this.#onChange = onChange;
  }

  /** Empty without cookies. What the origin has confirmed with them holds for no other session. */
  get key(): string {
    return this.#cookies.size > 0 ? this.#id : "";
  }

  get sizeBytes(): number {
    return [...this.#cookies].reduce((sum, [name, { pair }]) => sum + 2 * name.length + pair.length, 0);
  }

  cookieFor(url: URL): string {
    const own = [...this.#cookies.values()].filter(({ hostname }) => hostname === url.hostname);
    return own.map(({ pair }) => pair).join("; ");
  }

  /** Attributes are ignored: a cookie goes back to the host that set it, and to no other. */
  receive({ hostname }: URL, { headers }: IncomingMessage): void {
    for (const line of headers["set-cookie"] ?? []) {
      const [pair = "", name] = /^([^=;]+)=[^;]*/.exec(line) ?? [];
      const key = `${hostname} ${name}`;
      const hasRoom = this.#cookies.has(key) || this.#cookies.size < MAX_COOKIES;
      if (name && hasRoom && pair.length <= MAX_COOKIE_LENGTH) this.#cookies.set(key, { hostname, pair });
    }
    if (headers["set-cookie"]) this.#onChange();
  }
}
