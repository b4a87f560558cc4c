import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { pageNotes } from "#sdk/client/page-notes.ts";
import type { ShakaPlayer } from "#sdk/video/players/shaka-api.ts";
import { ShakaBypasses } from "#sdk/video/players/shaka-bypasses.ts";
import { forgetSaid } from "#test/support/forget-said.ts";
import { FakeSource } from "../../../support/players/segment-fakes.ts";
import { FakePlayer, FakeShaka } from "../../../support/players/shaka-fakes.ts";

const VIDEO = {
  stream: { type: "video" },
  segment: { getStartTime: () => 10, getEndTime: () => 12, isPartial: () => false },
};

function bypassesOf(player: Partial<ShakaPlayer>): ShakaBypasses {
  return new ShakaBypasses(Object.assign(new FakePlayer(new FakeShaka()), player), new FakeSource());
}

function consoleOf(t: TestContext): string[] {
  const lines: string[] = [];
  forgetSaid();
  t.mock.method(console, "info", (line: string) => lines.push(line));
  return lines;
}

test("live DASH that stays at the edge is only suspected, and lowLatencyMode is named only while it is on", (t) => {
  const lines = consoleOf(t);
  t.after(() => delete pageNotes().suspected);
  const play = (type: string, duesMs: readonly number[], lowLatencyMode = true) => {
    const getConfiguration = () => ({ streaming: { bufferingGoal: 10, lowLatencyMode } });
    const bypasses = bypassesOf({ getManifestType: () => type, isLive: () => true, getConfiguration });
    for (const dueMs of duesMs) bypasses.onSegment(VIDEO, dueMs);
    return pageNotes().suspected?.fix;
  };
  const atEdge: number[] = Array(12).fill(2500);
  assert.equal(play("DASH", [...atEdge, 8000]), undefined);
  assert.equal(play("HLS", atEdge), undefined);
  assert.match(play("DASH", atEdge) ?? "", /4 segments behind.*lowLatencyMode/);
  assert.match(play("DASH", atEdge, false) ?? "", /4 segments behind.*suggestedPresentationDelay\.$/);
  assert.deepEqual(lines, []);
});

test("offline storage is reported once, unless the player streams too", (t) => {
  const lines = consoleOf(t);
  const download = (bypasses: ShakaBypasses) => {
    for (let count = 0; count < 12; count++) bypasses.onSegment(undefined, 0);
  };
  download(bypassesOf({ getAssetUri: () => "https://cdn.example/a.mpd" }));
  const unloaded = bypassesOf({ getAssetUri: () => null });
  unloaded.onSegment(VIDEO, 8000);
  download(unloaded);
  assert.equal(lines.length, 0);
  download(bypassesOf({ getAssetUri: () => null }));
  assert.equal(lines.length, 1);
  assert.match(lines.join(), /shaka\.offline\.Storage.*player\.load/);
});
