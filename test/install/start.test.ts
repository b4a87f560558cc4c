import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { read } from "#test/docs/pages.ts";
import { freePort } from "#test/support/free-port.ts";
import { waitForStats } from "#test/support/pages/visit.ts";
import { projectWith, release, typeIn } from "#test/support/project.ts";
import { program } from "../../scripts/setup/programs.ts";
import { openHoldingProxy } from "./support/holding-proxy.ts";
import { keepRunning } from "./support/running.ts";
import { followServerGuide } from "./support/service.ts";
import { watchTwice } from "./support/two-viewers.ts";

test("docs/start.md works as printed, with this machine's ports and hosts", async (t) => {
  const [site, origin, local, server, proxy, stun] = await Promise.all(
    Array.from({ length: 6 }, () => freePort()),
  );
  const url = `http://localhost:${site}`;
  const front = await openHoldingProxy(t, site ?? 0, origin ?? 0);
  const page = read("docs/start.md")
    .replace("-p 8080", `-p ${origin}`)
    .replace("-t 300", "-t 24")
    .replace(/\b(8080|(127\.0\.0\.1:)?8787|3478)\b/g, (port) =>
      String({ 8080: site, 8787: local, 3478: stun }[port] ?? `127.0.0.1:${server}`),
    )
    .replace(/https:\/\/(www|cdn)\.example/g, url)
    .replace("--from signal.example", `--from :${proxy}`)
    .replace("/srv/video", "public/video")
    .replace(/^ffmpeg/m, program("ffmpeg"))
    .replace(/^caddy/m, `HOME=$PWD ${program("caddy")}`);
  const blocks = Array.from(page.matchAll(/```(?:sh|html)\n(.*?)\n```/gs), ([, code = ""]) => code);
  const next = () => blocks.shift() ?? assert.fail("The page has fewer steps.");

  const folder = await projectWith(t, []);
  // The install from a git URL has its test in git-install.test.ts.
  next();
  await typeIn(folder, `${program("ffmpeg")} -loglevel error ${/`ffmpeg (-f lavfi .*?)`/.exec(page)?.[1]}`);
  await typeIn(folder, `cp ${(await release()).folder}/* .\n${next()}\n${next()}`);
  const html = next();
  writeFileSync(join(folder, "public/index.html"), html);
  for (const line of next().split("\n")) await keepRunning(t, folder, line, /Hit CTRL-C|ws:\/\/127/);
  await t.test("on one machine, a second viewer takes bytes from the first", async (step) => {
    await watchTwice(step, url, front);
  });

  await keepRunning(t, folder, `${next()} --port ${server}`, /ws:\/\//);
  await keepRunning(t, folder, next(), /proxying/);
  const tag = next().replace("wss://signal.example", `ws://localhost:${proxy}`);
  writeFileSync(join(folder, "public/index.html"), html.replace(/^.*data-signal.*$/m, tag));
  assert.match(await typeIn(folder, next()), /\b0 failed/);
  const second = await watchTwice(t, url, front);
  const headers = { authorization: `Bearer ${readFileSync(join(folder, "token"), "utf8").trim()}` };
  assert.equal((await fetch(`http://localhost:${proxy}/status.json`, { headers })).status, 200);
  await typeIn(folder, next());
  await waitForStats(second, ({ peers }) => peers.length === 0, 60);
  assert.deepEqual(blocks, []);

  await t.test("from the tarballs too, docs/server.md leads to a service", async (step) => {
    await followServerGuide(step, folder);
  });
});
