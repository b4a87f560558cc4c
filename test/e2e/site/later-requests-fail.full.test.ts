import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { KIB, MIB } from "#sdk/base/bytes.ts";
import { second } from "#sdk/base/time.ts";
import { sleep } from "#sdk/platform/timers.ts";
import { bytesOf } from "#test/support/client/sample.ts";
import { Pace } from "#test/support/test-origin-pace.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { HEAD, openPreparedSite } from "./support/first-visit.ts";
import { LOADERS } from "./support/loaders.ts";

const SIZE_BYTES = 10 * MIB;
const PART_BYTES = 9.5 * MIB;
/** What each request but the first gets. A page without Rivulet sends only that one, and so gets every file. */
const FILES = [
  { path: "/deployed.data", status: undefined },
  { path: "/overloaded.data", status: 503 },
  { path: "/expired.data", status: 403 },
].map((file, at) => ({ ...file, bytes: bytesOf(SIZE_BYTES, at + 1) }));
/** After the visitor has found the holder. */
const NO_TAKEOVER_WITHIN_MS = second;

const sha256Of = (bytes: Uint8Array) => createHash("sha256").update(bytes).digest("hex");

const CASES = [
  { held: "a part", when: "on a first visit", host: "a CDN" },
  { held: "a part", when: "under the Service Worker", host: "its host" },
  { held: "all", when: "on a first visit", host: "its host" },
  { held: "all", when: "under the Service Worker", host: "a CDN" },
] as const;

for (const { held, when, host } of CASES)
  test(`a download from ${host} ${when} outlasts a deployment, a 503 and an expired signature, if a peer has ${held}`, async (t) => {
    const hasCdn = host === "a CDN";
    const calls = FILES.map(({ path }) => `byFetch("${hasCdn ? "CDN" : ""}${path}")`);
    const script = `${LOADERS}; const load = () => Promise.all([${calls}]).then((all) => (window.seen = all));`;
    const site = await openPreparedSite(
      t,
      {
        ...Object.fromEntries(FILES.map(({ path, bytes }) => [path.slice(1), bytes])),
        "empty.html": HEAD,
        "index.html": `${HEAD}<script>${script} if (location.search) load()</script>`,
      },
      { hasCdn },
    );
    const { origin } = site;
    const holder = await site.holder([]);
    const init = JSON.stringify({ headers: held === "all" ? {} : { range: `bytes=0-${PART_BYTES - 1}` } });
    for (const { path } of FILES)
      await holder.evaluate(
        `Rivulet.current.fetch("${path}", ${init}).then((one) => one.blob()).then(() => {})`,
      );
    // A probe without credentials spares the holder's check, which would count as the visitor's first request.
    const anonymous = JSON.stringify({
      credentials: "omit",
      cache: "no-cache",
      headers: { range: "bytes=0-9" },
    });
    for (const { path } of FILES)
      await holder.evaluate(`Rivulet.current.fetch("${path}", ${anonymous}).then((one) => one.text())`);

    // So slow that only the holder can complete a file, until the test lifts the limit.
    const pace = new Pace(0, 30 * KIB);
    const deployed = bytesOf(SIZE_BYTES, 9);
    for (const { path, status } of FILES) {
      if (status) origin.faults.set(path, { times: 1, afterwards: { status } });
      site.setPace(path, () => {
        if (origin.log.requests(path).length === 1) return pace;
        origin.files.set(path, deployed);
        return undefined;
      });
    }
    const isFirstVisit = when === "on a first visit";
    const page = await site.visit(isFirstVisit ? "/index.html?now" : "/index.html");
    await waitFor(() =>
      page.evaluate(
        "window.Rivulet?.current?.stats.peers.length > 0 && navigator.serviceWorker.controller !== null",
      ),
    );
    if (!isFirstVisit) await page.evaluate("void load()");
    if (held === "a part") {
      await sleep(NO_TAKEOVER_WITHIN_MS);
      pace.bytesPerSecond = undefined;
    }
    const seen = (await waitFor(() => page.evaluate("window.seen"), { seconds: 90 })) as Record<
      string,
      unknown
    >[];
    const got = seen.map(({ sha256, error }) => error ?? sha256);
    const expected = FILES.map(({ bytes }) => sha256Of(bytes));
    // A deployment between the Service Worker's probe and its response gives the page the new file, whole.
    if (!isFirstVisit && held === "all" && got[0] === sha256Of(deployed)) expected[0] = sha256Of(deployed);
    assert.deepEqual(got, expected);
    if (held === "a part")
      for (const { path } of FILES) assert.equal(origin.log.requests(path).length, 1, path);
  });
