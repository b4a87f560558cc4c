import assert from "node:assert/strict";
import { test } from "node:test";
import { manyBlobs } from "./many-blobs.ts";

test("180 hosts finish 240 downloads from two seeders within 30 s, those that want several blobs too", (context) => {
  const { figures, boundMs } = manyBlobs.run({ seed: 2, peers: 180, progress: () => {} });
  const figure = (name: string) => figures.find((one) => one.name === name)?.value ?? Number.NaN;
  context.diagnostic(`${figure("allSeconds")} s, the bound is ${boundMs} ms`);
  assert.equal(figure("downloads"), 240);
  assert.ok(figure("hostsWithSeveral") >= 40);
  assert.equal(figure("unfinished"), 0);
  assert.ok(figure("allSeconds") >= boundMs / 1000, "nobody beats the bound");
  assert.ok(figure("allSeconds") <= 30, `${figure("allSeconds")} s`);
});
