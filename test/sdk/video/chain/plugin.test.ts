import assert from "node:assert/strict";
import { test } from "node:test";
import type { OpenManifest } from "#sdk/client/session/open-manifest.ts";
import { FollowedChain } from "#sdk/video/chain/plugin.ts";
import { settled } from "../../../support/client/sample.ts";

const channel = () =>
  ({ manifest: { live: { chain: {} } }, live: {}, input() {} }) as unknown as OpenManifest;

test("a viewer who returns to a channel follows its chain again, and two players do not take turns", async () => {
  let now = 0;
  class ChainRunner {
    close() {}
  }
  const parts = { environment: { now: () => now, extension: async () => ({ ChainRunner }) } };
  const chain = new FollowedChain(parts as never, {} as never);
  const channels = [channel(), channel()] as const;
  const followed = async () => {
    await settled();
    return channels.map(({ live }) => live?.chain !== undefined);
  };
  chain.onContents(channels);
  for (now = 0; now < 60_000; now += 4000) for (const one of channels) chain.onLivePlayed(one);
  assert.deepEqual(await followed(), [false, true]);
  for (; now < 80_000; now += 4000) chain.onLivePlayed(channels[0]);
  // As when any other content opens.
  chain.onContents(channels);
  assert.deepEqual(await followed(), [true, false]);
});
