import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { checkOptions } from "#sdk/client/option-checks.ts";
import { QualityLog } from "#sdk/client/quality/quality-log.ts";
import { Account, type Counts } from "#sdk/client/stats/account.ts";
import { Reporter } from "#sdk/plugins/reports/reporter.ts";
import {
  decodeClientMessage,
  encodeClientMessage,
  type ReportMessage,
  type VisitGroup,
} from "#sdk/protocol/signaling/index.ts";
import { reportedTitle } from "#sdk/segments/reported-title.ts";

const EVERY_MS = 15_000;

function visit(t: TestContext, account = new Account()) {
  t.mock.timers.enable({ apis: ["setInterval", "Date"] });
  const reports: ReportMessage[] = [];
  const quality = new QualityLog();
  let onChange = () => {};
  const policy = {
    group: "peers" as VisitGroup,
    onChange(listener: () => void) {
      onChange = listener;
      return () => {};
    },
  };
  const reporter = new Reporter({ now: Date.now, policy, quality, account });
  const channel = {
    everyMs: EVERY_MS,
    isOpen: true,
    // As the server reads it.
    send: (report: ReportMessage) =>
      reports.push(decodeClientMessage(encodeClientMessage(report)) as ReportMessage),
  };
  reporter.start();
  return {
    reporter,
    reports,
    quality,
    channel,
    tick: (ms = EVERY_MS) => t.mock.timers.tick(ms),
    count(totals: Counts) {
      Object.assign(account.totals, totals);
    },
    regroup(group: VisitGroup) {
      policy.group = group;
      onChange();
    },
  };
}

const alone = (bytes: number) => ({
  originDecodedBytes: bytes,
  alone: bytes,
});

test("reports hold the change since the last one, and an idle page sends none", (t) => {
  const { reporter, reports, quality, channel, tick, count } = visit(t);
  count(alone(100));
  tick();
  assert.equal(reports.length, 0, "no server has asked for reports");
  reporter.welcomed(channel);
  count({ ...alone(130), peerBytes: 500 });
  quality.add({ playedMs: 9000, stalledMs: 400, stalls: 1, startMs: 700, starts: 1 });
  tick();
  tick();
  tick();
  assert.deepEqual(
    reports.map(({ originBytes, peerBytes, quality }) => [originBytes, peerBytes, quality]),
    [
      [{ alone: 100 }, 0, { playedMs: 0, stalledMs: 0, stalls: 0 }],
      [{ alone: 30 }, 500, { playedMs: 9000, stalledMs: 400, stalls: 1, startMs: 700 }],
    ],
  );
});

test("what happens while the server is away goes into the first report after it", (t) => {
  const { reporter, reports, quality, channel, tick, count } = visit(t);
  reporter.welcomed(channel);
  channel.isOpen = false;
  count({ peerBytes: 500 });
  quality.add({ stalledMs: 400 });
  tick();
  reporter.welcomed({ ...channel, isOpen: true });
  assert.deepEqual(
    reports.map(({ peerBytes, quality }) => [peerBytes, quality.stalledMs]),
    [
      [0, 0],
      [500, 400],
    ],
  );
});

test("the engine's reporter repeats nothing that the page has reported while it was alone", (t) => {
  const account = new Account();
  const sent = [100, 30].map((bytes) => {
    const { reporter, reports, channel } = visit(t, account);
    account.addOrigin("alone", bytes);
    reporter.welcomed(channel);
    reporter.close();
    t.mock.timers.reset();
    return reports.map(({ originBytes, sequence }) => ({ ...originBytes, sequence }));
  });
  assert.deepEqual(sent, [[{ alone: 100, sequence: 0 }], [{ alone: 30, sequence: 1 }]]);
});

test("estimated sizes are reported as integers that add up", (t) => {
  const { reporter, reports, channel, tick, count } = visit(t);
  reporter.welcomed(channel);
  for (let step = 1; step <= 10; step++) {
    count(alone(step * 10.4));
    tick();
  }
  assert.equal(
    reports.reduce((sum, { originBytes }) => sum + (originBytes.alone ?? 0), 0),
    104,
  );
});

test("bytes count for the group and the title that they were loaded in, up to the page's end", (t) => {
  const { reporter, reports, channel, tick, count, regroup } = visit(t);
  reporter.welcomed(channel);
  reporter.played("a.m3u8", () => "a");
  count({ peerBytes: 1 });
  tick(6000);
  reporter.played("b.m3u8", () => "b");
  count({ peerBytes: 21 });
  regroup("off");
  count(alone(300));
  reporter.close();
  count(alone(400));
  tick();
  assert.deepEqual(
    reports
      .slice(1)
      .map(({ group, title, peerBytes, originDecodedBytes }) => [
        group,
        title,
        peerBytes + originDecodedBytes,
      ]),
    [
      ["peers", "a", 1],
      ["peers", "b", 20],
      ["off", "b", 0],
      ["off", "b", 300],
    ],
  );
});

test("a title that began before the welcome is named by the server's rules", (t) => {
  const { reporter, reports, channel } = visit(t);
  let name = "cdn.example/s-secret/alps.m3u8";
  reporter.played("alps.m3u8", () => name);
  name = "cdn.example/alps.m3u8";
  reporter.welcomed(channel);
  assert.equal(reports[0]?.title, name);
});

test("a wall of players does not cause a report for each segment", (t) => {
  const { reporter, reports, channel, tick, count } = visit(t);
  reporter.welcomed(channel);
  for (let segment = 1; segment <= 600; segment++) {
    count({ peerBytes: segment });
    reporter.played(`camera-${segment % 16}`, () => "camera");
    tick(100);
  }
  assert.ok(reports.length <= 1 + 12 + 4, `${reports.length} reports in a minute`);
});

test("a title has no query, credentials or declared token, fits into a report, and is empty if excluded", () => {
  const titleOf = (url: string, given = {}) =>
    reportedTitle(url, "https://cdn.example/media/1.ts", {
      offer: { info: undefined, for: () => ({ origins: [], ignoreQuery: [], ignorePath: ["/s-[^/]+"] }) },
      options: checkOptions({ signal: "wss://signal.example", ...given }, "https://www.example/"),
    });
  assert.equal(
    titleOf("https://ada:secret@cdn.example/s-123/alps.m3u8?user=ada#t=3"),
    "cdn.example/alps.m3u8",
  );
  assert.equal(titleOf("https://cdn.example/play?id=7", { streamId: () => "Alps" }), "Alps");
  assert.equal(titleOf("data:application/x-mpegurl,%23EXTM3U"), "");
  assert.equal(titleOf(`https://cdn.example/${"a".repeat(500)}`).length, 200);
  for (const exclude of [["/alps.m3u8"], ["/media/**"]])
    assert.equal(titleOf("https://cdn.example/alps.m3u8", { exclude }), "");
});
