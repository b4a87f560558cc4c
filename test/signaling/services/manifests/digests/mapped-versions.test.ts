import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { packager, rightHashes, segmentBytes } from "#test/support/signaling/live-stage.ts";
import { mediaPlaylist, serve } from "#test/support/signaling/manifest-stage.ts";
import { hashOf, titleStage } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

/** `target`: in place of the folder. */
async function stage(t: TestContext, gate?: Parameters<typeof packager>[1], target?: string) {
  const site = await packager(t, gate);
  const service = await titleStage(t, [], { originMap: [`${site.base}=${target ?? site.folder}`] });
  const ask = async (name: string, address = "a", live = true) => {
    const listed = await service.post([`/live/${name}`], { live, address });
    return typeof listed === "string" ? listed : Object.values(listed);
  };
  /** Lets this much time pass while the service waits for a file. */
  const wait = async (ms: number) => {
    for (let left = ms; left > 0; left -= 50) {
      await waitFor(() => service.clock.nextInMs <= 50);
      service.clock.pass(50);
    }
  };
  const problems = () =>
    service.service
      .status()
      .service.problems.map(({ message }) => message)
      .join("\n");
  return { ...site, ...service, ask, wait, problems };
}

const right = (name: string) => Object.values(rightHashes(name));
/** A CDN that has each segment, whatever the folder has. */
const hasAll: Parameters<typeof packager>[1] = ({ pathname }, response) =>
  response.writeHead(200, { "content-length": 5000 }).end(segmentBytes(pathname.replace(/.*\//, "")));

test("a live segment that reaches the folder up to 1.5 s late is waited for, and the folder is reported as late", async (t) => {
  const { ask, wait, write, requests, problems, clock } = await stage(t, hasAll);
  const asked = Promise.all([ask("0.ts", "a"), ask("0.ts", "b")]);
  await wait(1400);
  await waitFor(() => clock.nextInMs <= 50);
  assert.deepEqual(requests, []);
  write("0.ts");
  clock.pass(50);
  assert.deepEqual(await asked, [right("0.ts"), right("0.ts")]);
  assert.match(problems(), /^the folder of --origin-map is late.* 1450 ms[^\n]*$/);
});

test("a copy that is shorter than the CDN's is listed once it is complete", async (t) => {
  const { ask, wait, write, clock } = await stage(t, hasAll);
  write("0.ts", segmentBytes("0.ts").subarray(0, 2000));
  const asked = ask("0.ts");
  await wait(100);
  await waitFor(() => clock.nextInMs <= 50);
  write("0.ts");
  clock.pass(50);
  assert.deepEqual(await asked, right("0.ts"));
});

test("a mapping that has no file is blamed; a missing file of one that works is reported only with a second address", async (t) => {
  const wrong = await stage(t);
  assert.equal(await wrong.ask("0.ts", "a", false), "502 origin-map-mismatch");
  assert.match(wrong.problems(), /prefix and target/);
  const { ask, write, problems, requests } = await stage(t);
  write("0.ts");
  await ask("0.ts");
  assert.deepEqual([await ask("1.ts", "a", false), problems()], ["404 resource-missing", ""]);
  await ask("1.ts", "b", false);
  assert.match(problems(), /1\.ts" is missing from the folder/);
  assert.deepEqual(requests, ["HEAD 0.ts"]);
});

test("a live segment that the folder lacks is not blamed on an overloaded process", async (t) => {
  const site = await packager(t, hasAll);
  const { post, clock, warnings } = await titleStage(t, [], {
    originMap: [`${site.base}=${site.folder}`],
    manifestPatienceMs: 30,
  });
  const asked = post(["/live/0.ts"], { live: true, playlist: "/live/" });
  await waitFor(() => clock.timers > 1 && clock.nextInMs === 30);
  clock.pass(30);
  assert.deepEqual([await asked, warnings], [{}, []]);
});

test("an empty segment is left out, and nothing is blamed", async (t) => {
  const { ask, write, problems } = await stage(t);
  write("0.ts", Buffer.alloc(0));
  assert.deepEqual([await ask("0.ts"), problems()], [[], ""]);
});

test("a HEAD response without a length is followed by a request for one byte", async (t) => {
  const { ask, write, requests } = await stage(t, (_url, response, { method }) =>
    method === "HEAD"
      ? response.end()
      : response.writeHead(206, { "content-range": "bytes 0-0/5000" }).end("x"),
  );
  write("0.ts");
  write("1.ts", segmentBytes("1.ts", 6000));
  assert.deepEqual([await ask("0.ts"), await ask("1.ts")], [right("0.ts"), "502 origin-map-mismatch"]);
  assert.deepEqual(requests.slice(0, 2), ["HEAD 0.ts", "GET 0.ts"]);
});

test("a segment that the CDN has stored compressed is not compared by its length", async (t) => {
  const { ask, write } = await stage(
    t,
    (_url, response) => void response.setHeader("content-encoding", "gzip"),
  );
  write("0.ts");
  assert.equal(await ask("0.ts"), "502 content-encoded");
});

for (const live of [false, true])
  test(`a slate that reaches beyond a ${live ? "live" : "VOD"} byte range admits to no part of the file`, async (t) => {
    const slate = segmentBytes("slate", 4000);
    const { write, base, service } = await stage(t, ({ search }, response, { headers }) => {
      if (search === "?token=valid") return false;
      const [first = 0, last = 3999] = headers.range?.match(/\d+/g)?.map(Number) ?? [];
      response.writeHead(headers.range ? 206 : 200, {
        "content-length": last + 1 - first,
        "content-range": `bytes ${first}-${last}/4000`,
      });
      return response.end(slate.subarray(first, last + 1));
    });
    write("all.ts");
    const statusOf = async (query: string) => {
      const wanted = [{ url: `${base}all.ts${query}`, range: { offset: 0, sizeBytes: 3000 } }];
      const readBody = async () => JSON.stringify({ viewer: "a", live, waiting: true, wanted, loaded: [] });
      const request = {
        method: "POST",
        path: "/segments",
        query: `playlist=${base}`,
        headers: {},
        address: "a",
      };
      return (await service.respond({ ...request, readBody }))?.status;
    };
    assert.deepEqual([await statusOf("?token=valid"), await statusOf("")], [200, 502]);
  });

test("a mapping's target may redirect within itself, and nowhere else", async (t) => {
  const inside = await serve(t, ({ url = "" }, response) => {
    const location = { "/out/0.ts": "/out/v2/0.ts", "/out/1.ts": "/admin/1.ts" }[url];
    if (location) response.writeHead(302, { location }).end();
    else response.end(segmentBytes(url.replace(/.*\//, "")));
  });
  const { ask } = await stage(t, hasAll, `${inside}/out/`);
  assert.deepEqual(
    [await ask("0.ts"), await ask("1.ts")],
    [[hashOf(segmentBytes("0.ts"))], "502 origin-map-mismatch"],
  );
});

test("the CDN's headers say whether viewers may share a segment, and those of the target do not", async (t) => {
  const inside = await serve(t, ({ url = "" }, response) =>
    response.setHeader("vary", "Cookie").end(segmentBytes(url.slice(1))),
  );
  const { ask } = await stage(
    t,
    (url, response, request) => {
      if (url.pathname.endsWith("1.ts")) response.setHeader("cache-control", "private");
      return hasAll?.(url, response, request);
    },
    inside,
  );
  assert.deepEqual([await ask("0.ts"), await ask("1.ts")], [right("0.ts"), "403 resource-private"]);
});

/** As MediaMTX: no HEAD, no Range and no length. Without the token, and after a preview of two segments, it sends a slate. */
async function withoutLengths(t: TestContext, { ended = false } = {}) {
  const site = await stage(t, ({ pathname, search }, response, { method }) => {
    const name = pathname.replace(/.*\//, "");
    const isServed = search === "?token=valid" || (search === "?token=preview" && name < "2");
    if (method === "HEAD") return response.writeHead(404).end();
    response.write(segmentBytes(isServed ? name : "slate"));
    return response.end();
  });
  const names = ["0.ts", "1.ts", "2.ts", "3.ts", "4.ts"];
  for (const name of names) site.write(name);
  site.writePlaylist("index.m3u8", mediaPlaylist(names, { ended }));
  const askAll = async (query: string, live = true) => {
    const results = [];
    for (const name of names) {
      const listed = await site.post([`/live/${name}${query}`], { live, playlist: "/live/index.m3u8" });
      results.push(typeof listed === "string" ? listed : Object.values(listed));
    }
    return results;
  };
  return { ...site, names, askAll };
}

test("live segments without a length are compared by their bytes, of which a slate has others, and not each is downloaded", async (t) => {
  const { askAll, names, requests, clock } = await withoutLengths(t);
  const downloads = () => requests.splice(0).filter((line) => line.startsWith("GET")).length;
  assert.deepEqual([await askAll("?token=valid"), downloads()], [names.map(right), 1]);
  assert.deepEqual(new Set(await askAll("?token=expired")), new Set(["502 origin-map-mismatch"]));
  requests.length = 0;
  clock.pass(300_000);
  assert.deepEqual([await askAll("?token=valid"), downloads()], [names.map(right), 1]);
});

test("segments without a length that are not at the live edge open no others, and cost few downloads", async (t) => {
  const { askAll, post, problems, requests, clock } = await withoutLengths(t, { ended: true });
  assert.deepEqual(await askAll("?token=preview"), [right("0.ts"), [], [], [], []]);
  assert.deepEqual(requests, ["HEAD 0.ts?token=preview", "GET 0.ts?token=preview"]);
  clock.pass(10_000);
  assert.deepEqual(Object.values(await post(["/live/1.ts?token=preview"], { live: true })), right("1.ts"));
  assert.deepEqual((await askAll("?token=preview")).slice(2), [[], [], []]);
  assert.deepEqual(new Set(await askAll("?token=valid", false)), new Set(["502 origin-map-mismatch"]));
  assert.match(problems(), /Content-Length/);
});
