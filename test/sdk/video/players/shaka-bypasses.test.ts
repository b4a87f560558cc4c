import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { ShakaPlayer } from "#sdk/video/players/shaka-api.ts";
import { ShakaBypasses } from "#sdk/video/players/shaka-bypasses.ts";
import { FakeSource } from "../../../support/players/segment-fakes.ts";
import { FakePlayer, FakeShaka, requestOf } from "../../../support/players/shaka-fakes.ts";

const VIDEO = {
  stream: { type: "video" },
  segment: { getStartTime: () => 10, getEndTime: () => 12, isPartial: () => false },
};

function bypassesOf(player: Partial<ShakaPlayer>): ShakaBypasses {
  return new ShakaBypasses(Object.assign(new FakePlayer(new FakeShaka()), player), new FakeSource());
}

function consoleOf(t: TestContext): string[] {
  const lines: string[] = [];
  t.mock.method(console, "info", (line: string) => lines.push(line));
  return lines;
}

test("low-latency DASH is reported once, and only for a player that stays at the live edge", (t) => {
  const lines = consoleOf(t);
  const chunked = requestOf({ streamDataCallback: async () => undefined });
  const play = (type: string, duesMs: readonly number[], request = chunked) => {
    const bypasses = bypassesOf({ getManifestType: () => type, isLive: () => true });
    for (const dueMs of duesMs) bypasses.onSegment(request, VIDEO, dueMs);
  };
  const atEdge: number[] = Array(12).fill(2500);
  const filling = [0, 0, 800, 2400, 3800, 5100, 8000];
  play("DASH", [...filling, ...filling]);
  play("DASH", atEdge, requestOf({}));
  play("HLS", atEdge);
  assert.equal(lines.length, 0);
  play("DASH", atEdge);
  assert.equal(lines.length, 1);
  assert.match(lines.join(), /low-latency DASH.*lowLatencyMode/);
});

test("offline storage is reported once, unless the player streams too", (t) => {
  const lines = consoleOf(t);
  const download = (bypasses: ShakaBypasses) => {
    for (let count = 0; count < 12; count++) bypasses.onSegment(requestOf({}), undefined, 0);
  };
  download(bypassesOf({ getAssetUri: () => "https://cdn.example/a.mpd" }));
  const unloaded = bypassesOf({ getAssetUri: () => null });
  unloaded.onSegment(requestOf({}), VIDEO, 8000);
  download(unloaded);
  assert.equal(lines.length, 0);
  download(bypassesOf({ getAssetUri: () => null }));
  assert.equal(lines.length, 1);
  assert.match(lines.join(), /shaka\.offline\.Storage.*player\.load/);
});
