import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { drawChart, withOutput } from "#bench/support/bar-chart.ts";
import { root } from "../../scripts/root.mjs";

const read = (path: string) => readFileSync(join(root, path), "utf8");
const charted = JSON.parse(read("bench/charted.json"));

test("the benches' chart shows the saved results", () => {
  assert.equal(read("docs/images/bench.svg"), drawChart(charted));
});

test("a bench's output replaces its panel, whose bars are in proportion", () => {
  const last = {
    bench: "signaling",
    announcesPerSecond1000: 9000,
    bittorrentTrackerAnnouncesPerSecond1000: 3000,
  };
  const svg = drawChart(withOutput(charted, `a round\n${JSON.stringify(last)}\n`));
  assert.match(svg, /width="150"[^\n]*9\.0 k[^\n]*\n[^\n]*width="50"[^\n]*3\.0 k/);
});

test("an output without a baseline's result, or of an aborted run, is refused", () => {
  assert.throws(
    () => withOutput(charted, '{"bench":"vod","copiesPerSegment6":1}'),
    /lack p2pmlCopiesPerSegment6/,
  );
  assert.throws(() => withOutput(charted, "round 1\nError"), /does not end with the results/);
});
