import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { test } from "node:test";
import { gzipSync } from "node:zlib";
import { MIB } from "#sdk/base/bytes.ts";
import { bodyOf } from "#sdk/client/http.ts";
import { CompressedTransfer } from "#sdk/client/responses/compressed-transfer.ts";
import { marked } from "#sdk/platform/origin/mark.ts";
import { compressibleBytes } from "../../../support/compressible.ts";
import { waitFor } from "../../../support/wait-for.ts";

/** Half of it compresses to a third, and half to nothing. */
const FILE = compressibleBytes(2 * MIB).fill(0, MIB);
const GZIPPED = gzipSync(FILE);

test("a compressed response without a length counts by a low estimate while it arrives, and exactly at its end", async (t) => {
  const server = createServer((_, response) =>
    response.writeHead(200, { "content-encoding": "gzip" }).end(GZIPPED),
  );
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  t.after(() => server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/a.wasm`;
  let counted = 0;
  const transfer = new CompressedTransfer({
    url,
    resource: 0,
    sizeBytes: FILE.byteLength,
    compression: { bytes: undefined },
    statistics: {
      originCompressed: (_, { wireBytes }) => {
        counted += wireBytes;
      },
    },
  });
  for await (const bytes of bodyOf(await fetch(marked(url)))) transfer.add(bytes);
  await waitFor(() => {
    transfer.add(new Uint8Array());
    return counted > 0.4 * GZIPPED.byteLength;
  });
  await transfer.end(true);
  assert.equal(counted, GZIPPED.byteLength);
});
