import type { IncomingMessage } from "node:http";
import { MIB } from "@rivulet/sdk/content";
import { type LimitScale, UNSCALED } from "../admission/rate-limits.ts";
import { CountMap } from "../maps.ts";
import { NO_ROOM } from "../ports.ts";

const MAX_BYTES = 32 * MIB;
const MAX_BYTES_PER_ADDRESS = MIB;
/** What a chunk takes in memory beside its bytes, about. */
const CHUNK_BYTES = 256;
/** And a request with its socket. Behind a proxy, this alone bounds an address's sockets. */
const REQUEST_BYTES = 16 * 1024;

/** Reads request bodies, and bounds the memory of unfinished ones. A body that arrives at once is never refused. */
export class RequestBodies {
  readonly #scaleOf: LimitScale;
  readonly #byAddress = new CountMap();
  #bytes = 0;

  constructor(scaleOf = UNSCALED) {
    this.#scaleOf = scaleOf;
  }

  /** See `HttpRequest.readBody`. */
  read(
    request: IncomingMessage,
    address: string,
    maxBytes: number,
  ): Promise<string | undefined | typeof NO_ROOM> {
    const length = Number(request.headers["content-length"]);
    if (request.destroyed || length > maxBytes) return Promise.resolve(undefined);
    return new Promise((resolve) => {
      const chunks: Buffer[] = [];
      let [receivedBytes, heldBytes] = [0, 0];
      const finish = (result: string | undefined | typeof NO_ROOM): void => {
        clearImmediate(unfinished);
        request.off("data", receive).off("end", end).resume();
        this.#hold(address, -heldBytes);
        heldBytes = 0;
        chunks.length = 0;
        resolve(result);
      };
      const receive = (chunk: Buffer): void => {
        receivedBytes += chunk.length;
        if (receivedBytes > maxBytes) return finish(undefined);
        chunks.push(chunk);
        if (receivedBytes !== length) hold(chunk.length + CHUNK_BYTES);
      };
      const hold = (bytes: number): void => {
        heldBytes += bytes;
        if (!this.#hold(address, bytes)) finish(NO_ROOM);
      };
      const unfinished = setImmediate(hold, REQUEST_BYTES);
      const end = () => finish(Buffer.concat(chunks).toString());
      request.on("data", receive).on("end", end);
      request.on("close", () => finish(undefined));
    });
  }

  /** False if that exceeds a limit. */
  #hold(address: string, bytes: number): boolean {
    this.#bytes += bytes;
    this.#byAddress.add(address, bytes);
    return (
      this.#bytes <= MAX_BYTES &&
      this.#byAddress.of(address) <= MAX_BYTES_PER_ADDRESS * this.#scaleOf(address)
    );
  }
}
