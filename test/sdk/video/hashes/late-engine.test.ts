import assert from "node:assert/strict";
import { test } from "node:test";
import type { KeptDetails } from "#sdk/client/playback.ts";
import { Account } from "#sdk/client/stats/account.ts";
import type { Transport } from "#sdk/engine/ports.ts";
import { createIdentity, webCryptoSha256 } from "#sdk/platform/crypto.ts";
import { deferred } from "#sdk/platform/timers.ts";
import { bytesOf } from "../../../support/client/sample.ts";
import { openStreamSite, SEGMENT_BYTES } from "../../../support/client/stream-site.ts";
import { isFull } from "../../../support/full.ts";
import { waitFor } from "../../../support/wait-for.ts";

const FILM = "/film/index.m3u8";
const COUNT = isFull ? 100 : 12;

for (const hashes of ["the page's manifest", "a manifest beside the playlist", "the manifest service"])
  test(`an engine that starts late seeds earlier segments by ${hashes}, and counts them once`, async (t) => {
    const hasService = hashes === "the manifest service";
    const { film, listBeside, viewer, origin, network } = await openStreamSite(
      t,
      hasService ? {} : undefined,
    );
    const segments = film("/film", COUNT);
    if (!hasService) await listBeside("/film", segments);
    const options = hashes === "the page's manifest" ? { manifest: "/film/rivulet.json" } : {};
    const bob = viewer(options);
    await bob.load(FILM, segments.slice(0, 1));

    const account = new Account();
    account.addOrigin("alone", COUNT * SEGMENT_BYTES);
    const identity = await createIdentity(webCryptoSha256(), (length) => bytesOf(length));
    let queries = "";
    const noting = async (input: RequestInfo | URL, init?: RequestInit) => {
      const response = await fetch(input, init);
      queries += init?.body ?? "";
      return response;
    };
    // Connected earlier, it would announce its segments by `have` frames, which Bob's requests can overtake.
    const kept = deferred();
    const transport = (): Transport => ({
      connect(given) {
        const connection = network.transport().connect(given);
        const signal = connection.signal.bind(connection);
        connection.signal = (data) => void kept.promise.then(() => signal(data));
        return connection;
      },
    });
    const { rivulet } = viewer(options, { account, identity, fetch: noting, transport });
    await rivulet.ready;
    const details: KeptDetails = { isCounted: true, playback: { dueInMs: 0, playlist: origin.url + FILM } };
    for (const { path, bytes } of segments) await rivulet.keep(path, bytes.slice(), details);
    kept.resolve();

    await waitFor(
      () => bob.rivulet.stats.peers.length > 0 && (!hasService || queries.includes(`seg-${COUNT - 1}`)),
    );
    await bob.play(FILM, [...segments.slice(1, 3), ...segments.slice(-2)]);
    assert.equal(bob.rivulet.stats.peerBytes, 4 * SEGMENT_BYTES);
    assert.deepEqual([rivulet.stats.peer, rivulet.stats.originBytes], [identity.peer, COUNT * SEGMENT_BYTES]);
  });
