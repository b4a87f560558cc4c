import { concatBytes, equalBytes, KIB } from "../../../base/bytes.ts";
import { RivuletError } from "../../../base/errors.ts";
import { second } from "../../../base/time.ts";
import { MAX_PIECE_BYTES } from "../../../content/limits.ts";
import type { Hasher } from "../../../engine/ports.ts";
import { sleep } from "../../../platform/timers.ts";
import { parseUrl } from "../../../platform/urls.ts";
import { bodyOf } from "../../http.ts";
import { type Cid, formatCid, hashOf, isRaw } from "./blocks.ts";

const MAX_GATEWAYS = 8;

/**
 * The gateways' URLs, without `/ipfs/` at their end. `name`: that of the option.
 * @throws RivuletError `bad-option`.
 */
export function checkGateways(given: unknown, name: string, pageUrl = ""): string[] {
  const bad = new RivuletError(
    "bad-option",
    `IPFS needs ${name}: 1 to ${MAX_GATEWAYS} URLs such as https://gateway.example, without query or password. There is no default.`,
  );
  if (!Array.isArray(given) || given.length === 0 || given.length > MAX_GATEWAYS) throw bad;
  return given.map((text: unknown) => {
    // A bare host name would be taken for a folder beside the page.
    const url = typeof text === "string" && /^(https?:)?\//i.test(text) && parseUrl(text, pageUrl);
    if (!url || url.href !== url.origin + url.pathname) throw bad;
    return url.origin + url.pathname.replace(/(\/ipfs)?\/*$/, "");
  });
}

export interface GatewayParts {
  readonly urls: readonly string[];
  readonly fetch: (url: string, init: RequestInit) => Promise<Response>;
  readonly hasher: Hasher;
  /** Called once for each gateway and kind of failure, when another attempt has brought the block. */
  readonly problem: (error: RivuletError) => void;
}

/** In each round all gateways are asked in turn. The second round waits longer: a gateway may have to find the block first. */
const ROUNDS = [
  { pauseMs: 0, silenceMs: 5 * second },
  { pauseMs: second / 2, silenceMs: 20 * second },
];
/** Less than this counts as silence, or a byte now and then would hold a request for ever. */
const PROGRESS_BYTES = 16 * KIB;
/** Browsers queue further requests to a host, which would look like silence. */
const MAX_CONCURRENT_REQUESTS = 6;

interface Failure {
  readonly code: "origin-failed" | "integrity-mismatch";
  /** Continues a sentence that begins with the gateway. */
  readonly what: string;
}

const WRONG: Failure = { code: "integrity-mismatch", what: "sent bytes that do not match their CID" };

/** The only code that talks to gateways. No byte leaves it before its hash was that of the CID. */
export class Gateways {
  readonly #parts: GatewayParts;
  /** One that fails goes to the end. */
  readonly #order: Set<string>;
  readonly #reported = new Set<string>();
  readonly #waiting: (() => void)[] = [];
  #requests = 0;

  constructor(parts: GatewayParts) {
    this.#parts = parts;
    this.#order = new Set(parts.urls);
  }

  /** @throws RivuletError `origin-failed`, which says what each gateway did, or `aborted`. */
  async block(cid: Cid, signal?: AbortSignal): Promise<Uint8Array> {
    if (this.#requests++ >= MAX_CONCURRENT_REQUESTS) await new Promise<void>((go) => this.#waiting.push(go));
    try {
      return await this.#requestInTurn(cid, signal);
    } finally {
      this.#requests--;
      this.#waiting.shift()?.();
    }
  }

  async #requestInTurn(cid: Cid, signal: AbortSignal | undefined): Promise<Uint8Array> {
    const failures = new Map<string, Failure>();
    for (const { pauseMs, silenceMs } of ROUNDS) {
      await sleep(pauseMs);
      for (const gateway of [...this.#order]) {
        // The piece store keeps leaves. The browser's cache keeps nodes, and may have kept a wrong one.
        const cache = isRaw(cid) ? "no-store" : failures.has(gateway) ? "reload" : "default";
        const result = !signal?.aborted && (await this.#request(gateway, cid, { cache, silenceMs, signal }));
        if (!result || signal?.aborted) throw new RivuletError("aborted", "The fetch was aborted.");
        if (result instanceof Uint8Array) {
          this.#report(failures, gateway);
          return result;
        }
        failures.set(gateway, result);
        this.#order.delete(gateway);
        this.#order.add(gateway);
      }
    }
    const all = [...failures].map(([gateway, { what }]) => `${gateway} ${what}`).sort();
    throw new RivuletError("origin-failed", `No gateway returned ${formatCid(cid)}: ${all.join("; ")}.`);
  }

  #report(failures: ReadonlyMap<string, Failure>, good: string): void {
    for (const [gateway, { code, what }] of failures) {
      if (gateway === good || this.#reported.has(code + gateway)) continue;
      this.#reported.add(code + gateway);
      this.#parts.problem(
        new RivuletError(code, `The gateway ${gateway} ${what}, so ${good} is used instead.`),
      );
    }
  }

  async #request(
    gateway: string,
    cid: Cid,
    { cache, silenceMs, signal }: { cache: RequestCache; silenceMs: number; signal: AbortSignal | undefined },
  ): Promise<Uint8Array | Failure> {
    const { fetch, hasher } = this.#parts;
    const request = new AbortController();
    const abort = (): void => request.abort();
    let timer = setTimeout(abort, silenceMs);
    signal?.addEventListener("abort", abort);
    try {
      const response = await fetch(`${gateway}/ipfs/${formatCid(cid)}?format=raw`, {
        headers: { accept: "application/vnd.ipld.raw" },
        cache,
        signal: request.signal,
      });
      if (!response.ok) return { code: "origin-failed", what: `returned HTTP ${response.status}` };
      const parts: Uint8Array[] = [];
      let length = 0;
      let lengthAtTimer = 0;
      for await (const part of bodyOf(response)) {
        length += part.length;
        if (length > MAX_PIECE_BYTES) return WRONG;
        parts.push(part);
        if (length - lengthAtTimer < PROGRESS_BYTES) continue;
        lengthAtTimer = length;
        clearTimeout(timer);
        timer = setTimeout(abort, silenceMs);
      }
      const block = concatBytes(parts);
      return equalBytes(await hasher(block), hashOf(cid)) ? block : WRONG;
    } catch {
      const cors = globalThis.location ? " or does not let this page read it (CORS)" : "";
      return {
        code: "origin-failed",
        what: request.signal.aborted ? "is too slow" : `cannot be reached${cors}`,
      };
    } finally {
      clearTimeout(timer);
      signal?.removeEventListener("abort", abort);
      abort();
    }
  }
}
