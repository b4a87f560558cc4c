import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { format } from "node:util";
import { sleep } from "#sdk/platform/timers.ts";
import { bytesOf } from "../../support/client/sample.ts";
import { bytesIn, peersHave, VIDEO } from "../../support/client/site.ts";
import { openVirtualSite } from "../../support/client/virtual-site.ts";
import { waitFor } from "../../support/wait-for.ts";

async function openLogged(t: TestContext, more = {}) {
  const site = await openVirtualSite(t, { "video.mp4": VIDEO, ...more });
  const lines: string[] = [];
  t.mock.method(console, "info", (...parts: unknown[]) =>
    lines.push(format(...parts).replace(/ \d+ ms/, "")),
  );
  return { ...site, lines };
}

test("the debug log is off by default", async (t) => {
  const { visit, lines } = await openLogged(t);
  await bytesIn(await visit().rivulet.fetch("/video.mp4"));
  assert.deepEqual(lines, []);
});

test("it gives the reason for each origin request, without the URL's query", async (t) => {
  const { origin, visit, lines } = await openLogged(t, { "icon.png": bytesOf(99) });
  const { rivulet } = visit({ options: { debug: "origin" } });
  await rivulet.ready;
  await waitFor(() => rivulet.company === false);
  await bytesIn(await rivulet.fetch("/video.mp4", { headers: { range: "bytes=5-9" } }));
  for (const url of ["/video.mp4", "/icon.png", "/other.txt?token=secret"])
    await bytesIn(await rivulet.fetch(url));
  await rivulet.fetch("/video.mp4", { method: "HEAD" });
  assert.deepEqual(lines, [
    "[rivulet:origin] video.mp4 bytes 5-9: the range is smaller than its pieces, and no peer delivers them in time (alone)",
    "[rivulet:origin] video.mp4: no peer is connected (alone)",
    "[rivulet:origin] icon.png: the file is too small to be worth a peer request (too-small)",
    `[rivulet:origin] ${origin.url}/other.txt?…: the manifest does not list it`,
    `[rivulet:origin] ${origin.url}/video.mp4: it is not a plain GET, so peers cannot serve it`,
  ]);
});

test("it accounts for every byte of a response, and names the peers", async (t) => {
  const { visit, lines } = await openLogged(t);
  const seeder = visit().rivulet;
  await bytesIn(await seeder.fetch("/video.mp4"));
  const { rivulet } = visit({ options: { debug: "response, peers, origin", patienceMs: 60_000 } });
  await peersHave(rivulet, "/video.mp4", 0, VIDEO.length);
  await bytesIn(await rivulet.fetch("/video.mp4"));
  const inNamespace = (name: string) => lines.filter((line) => line.startsWith(`[rivulet:${name}]`));
  assert.deepEqual(
    inNamespace("peers").filter((line) => !line.includes("signaling")),
    [`[rivulet:peers] ${seeder.stats.peer.slice(0, 8)} connected`],
  );
  assert.deepEqual(inNamespace("origin"), []);
  assert.deepEqual(inNamespace("response"), ["[rivulet:response] video.mp4: 524 kB from peers"]);
});

test("an incomplete response is summarised after two seconds without a byte", async (t) => {
  const { visit, lines } = await openLogged(t);
  const { rivulet } = visit({ options: { debug: "response" } });
  await rivulet.ready;
  rivulet.client.used("/video.mp4", 0, 200_000, "origin");
  await sleep(1999);
  assert.deepEqual(lines, []);
  await sleep(1);
  assert.deepEqual(lines, ["[rivulet:response] video.mp4: 200 kB from the origin"]);
});

test("bytes that the browser loaded are explained once, however many reports they take", async (t) => {
  const { visit, lines } = await openLogged(t);
  const { rivulet } = visit({ options: { debug: "origin,response" } });
  await rivulet.ready;
  await waitFor(() => rivulet.company === false);
  rivulet.client.used("/video.mp4", 0, 1000, "origin");
  rivulet.client.used("/video.mp4", 1000, VIDEO.length, "origin");
  assert.deepEqual(lines, [
    "[rivulet:origin] video.mp4: the browser loaded it, before Rivulet was running or while no peer had it (alone)",
    "[rivulet:response] video.mp4: 524 kB from the origin",
  ]);
});

test("an unknown namespace is reported, and Rivulet runs", async (t) => {
  const { visit } = await openLogged(t);
  const error = t.mock.method(console, "error", () => undefined);
  await visit({ options: { debug: "true" } }).rivulet.ready;
  assert.match(
    String(error.mock.calls[0]?.arguments[0]),
    /no namespace "true"\. Use origin, response, peers, manifest/,
  );
});
