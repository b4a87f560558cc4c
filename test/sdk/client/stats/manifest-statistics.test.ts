import assert from "node:assert/strict";
import { test } from "node:test";
import type { PeerId } from "#sdk/base/ids.ts";
import { Account } from "#sdk/client/stats/account.ts";
import type { OriginLedger } from "#sdk/client/stats/ledger.ts";
import { ManifestStatistics } from "#sdk/client/stats/manifest-statistics.ts";
import { manifestIndexOf, PIECE_BYTES } from "../../../support/client/sample.ts";

for (const [outcome, sentBytes, savedPieces] of [
  ["still runs", undefined, 1],
  ["was cancelled in its second piece", PIECE_BYTES + 1, 3],
  ["failed", 0, 5],
] as const)
  test(`beside an origin request for four pieces that ${outcome}, a peer's five pieces save ${savedPieces}`, async () => {
    const manifest = await manifestIndexOf(
      { "1.ts": new Uint8Array(5 * PIECE_BYTES) },
      "https://cdn.example/",
    );
    const ledger = { account: new Account(), add: () => undefined } as unknown as OriginLedger;
    const statistics = new ManifestStatistics(manifest, ledger);
    const end = statistics.racesPeers(0, { first: 0, count: 4 });
    if (sentBytes !== undefined) end(sentBytes);
    const source = { from: "peer", peer: "alice" as PeerId } as const;
    for (let piece = 0; piece < 5; piece++)
      statistics.delivered({
        resource: 0,
        bytes: PIECE_BYTES,
        source,
        part: { piece, start: piece * PIECE_BYTES },
      });
    const [report] = statistics.report();
    assert.deepEqual(
      [report?.peerBytes, report?.originBytes],
      [savedPieces * PIECE_BYTES, (5 - savedPieces) * PIECE_BYTES],
    );
  });

test("a piece's event has the bytes that the origin has sent of it", async () => {
  const manifest = await manifestIndexOf({ "1.ts": new Uint8Array(2 * PIECE_BYTES) }, "https://cdn.example/");
  const ledger = { account: new Account(), add: () => undefined } as unknown as OriginLedger;
  const statistics = new ManifestStatistics(manifest, ledger);
  statistics.racesPeers(0, { first: 0, count: 2 });
  statistics.resumes(0, 1000);
  const [origin, peer] = [{ from: "origin" }, { from: "peer", peer: "alice" as PeerId }] as const;
  assert.deepEqual(
    [origin, peer].map((source, piece) =>
      statistics.pieceArrived({ resource: 0, piece, bytes: PIECE_BYTES, source }),
    ),
    [
      { bytes: PIECE_BYTES - 1000, source: origin },
      { bytes: PIECE_BYTES, source: origin },
    ],
  );
});
