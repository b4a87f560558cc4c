import assert from "node:assert/strict";
import { test } from "node:test";
import { isFull } from "#test/support/full.ts";
import { manyBlobs } from "./many-blobs.ts";

const [HOSTS, DOWNLOADS, WITH_SEVERAL] = isFull ? [180, 240, 40] : [36, 48, 8];

test(`${HOSTS} hosts finish ${DOWNLOADS} downloads within 30 s, those that want several blobs too`, (context) => {
  const { figures, boundMs } = manyBlobs.run({ seed: 2, peers: HOSTS, progress: () => {} });
  const figure = (name: string) => figures.find((one) => one.name === name)?.value ?? Number.NaN;
  context.diagnostic(`${figure("allSeconds")} s, the bound is ${boundMs} ms`);
  assert.equal(figure("downloads"), DOWNLOADS);
  assert.ok(figure("hostsWithSeveral") >= WITH_SEVERAL);
  assert.equal(figure("unfinished"), 0);
  assert.ok(figure("allSeconds") >= boundMs / 1000, "nobody beats the bound");
  assert.ok(figure("allSeconds") <= 30, `${figure("allSeconds")} s`);
});
