import assert from "node:assert/strict";
import { test } from "node:test";
import { yieldToSiteServiceWorker } from "#sdk/site/service-worker/site-service-worker.ts";
import "../../../support/own-process.ts";

const LISTED = "https://site.example/app.js";

class FetchEvent extends Event {
  readonly request: Request;
  response: Promise<Response> | undefined;

  constructor(url: string) {
    super("fetch");
    this.request = new Request(url);
  }

  respondWith(response: Promise<Response>): void {
    this.response = response;
    this.stopImmediatePropagation();
  }
}

type Listener = (event: FetchEvent, fetch: typeof globalThis.fetch) => void;

/** A site's worker that imports Rivulet's, and adds its listener in a later microtask, as Workbox's loader does. */
async function workerWith(listener: Listener) {
  const fetch: typeof globalThis.fetch = async () => new Response("network");
  const scope = Object.assign(new EventTarget(), { fetch, location: new URL("https://site.example/sw.js") });
  const ownHeaders: string[] = [];
  yieldToSiteServiceWorker<FetchEvent>(scope, {
    handle: ({ request }) => (request.url === LISTED ? Promise.resolve(new Response("peers")) : undefined),
    onOwnRequest: (_url, headers) => ownHeaders.push(...headers.keys()),
  });
  await Promise.resolve();
  scope.addEventListener("fetch", (event) => listener(event as FetchEvent, scope.fetch));
  const request = (url = LISTED) => {
    const event = new FetchEvent(url);
    scope.dispatchEvent(event);
    return event.response;
  };
  return { request, ownHeaders };
}

test("the site's cache comes before Rivulet", async () => {
  const { request } = await workerWith((event) => event.respondWith(Promise.resolve(new Response("cache"))));
  assert.equal(await (await request())?.text(), "cache");
});

test("Rivulet gets what the site's listeners leave to the network", async () => {
  const { request } = await workerWith(() => undefined);
  assert.equal(await (await request())?.text(), "peers");
  assert.equal(request("https://site.example/unlisted"), undefined);
});

test("Rivulet gets what the site's Service Worker fetches unchanged, and the response is cacheable", async () => {
  const { request } = await workerWith((event, fetch) => event.respondWith(fetch(event.request)));
  const copy = (await request())?.clone();
  assert.deepEqual([copy?.type, copy?.url, await copy?.text()], ["basic", LISTED, "peers"]);
  assert.equal(await (await request("https://site.example/unlisted"))?.text(), "network");
});

test("a request to which the site's Service Worker adds a header goes to the network", async () => {
  const { request, ownHeaders } = await workerWith((event, fetch) =>
    event.respondWith(fetch(event.request, { headers: { authorization: "Bearer 1" } })),
  );
  assert.deepEqual([await (await request())?.text(), ownHeaders], ["network", ["authorization"]]);
});
