import { dropOldest } from "../../base/drop-oldest.ts";
import { firstByteOf } from "../../client/bodies/resumable-body.ts";
import { isPrivate } from "../../platform/origin/personal.ts";
import { keyOf } from "../../platform/urls.ts";
import { copiedBody } from "./copied-body.ts";
import type { KeepAlive } from "./keep-alive.ts";
import type { Leaders } from "./leaders.ts";
import type { Named } from "./messages.ts";

const MAX_NAMED = 1000;

/** Players that begin before their page runs an engine. What they load is kept in memory, so that the engine can seed it. */
export class EarlyPlayers {
  readonly #leaders: Leaders;
  readonly #keepAlive: Pick<KeepAlive, "begin">;
  readonly #named = new Map<string, Named>();

  constructor(leaders: Leaders, keepAlive: Pick<KeepAlive, "begin">) {
    this.#leaders = leaders;
    this.#keepAlive = keepAlive;
  }

  /** A page says that this manifest lists the file. */
  name(url: string, named: Named): void {
    dropOldest(this.#named.set(keyOf(url), named), MAX_NAMED);
  }

  namedBy(url: string): Named | undefined {
    return this.#named.get(keyOf(url));
  }

  /** The same response. The next leader gets a copy of its bytes, if a page has named the file. `onRead`: of each chunk's size. */
  copied(url: string, response: Response, onRead?: (bytes: number) => void): Response {
    const { body, headers } = response;
    const manifest = this.namedBy(url)?.manifest;
    if (!manifest || !body || isPrivate(headers)) return new Response(body, response);
    const first = firstByteOf(headers);
    const onBytes = (at: number, bytes: Uint8Array) => {
      onRead?.(bytes.byteLength);
      this.#leaders.adopt(manifest, { url, offset: first + at, bytes });
    };
    return new Response(copiedBody(body, { onBytes, onEnd: this.#keepAlive.begin() }), response);
  }
}
