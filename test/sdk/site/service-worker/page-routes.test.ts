import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { ListedFiles } from "#sdk/client/manifest/listed-files.ts";
import { KeepAlive } from "#sdk/site/service-worker/keep-alive.ts";
import { PageRoutes } from "#sdk/site/service-worker/page-routes.ts";
import { PeerHistory } from "#sdk/site/service-worker/peer-history.ts";
import { Players } from "#sdk/site/service-worker/players.ts";
import { OriginHeads } from "#sdk/site/service-worker/validation.ts";
import { VIDEO, VIDEO_BYTES } from "../../../support/site/browser.ts";
import { MANIFEST } from "../../../support/site/fake-container.ts";
import { FakeEngine } from "../../../support/site/fake-engine.ts";

const PAGES = ["ann", "bob", "public"];

/** Three tabs with the same manifest, of which two are guarded. The unguarded one leads last. */
async function stage(t: TestContext) {
  const open = PAGES.map((id) => ({ id, postMessage: () => undefined }));
  const pages = { get: async (id: string) => ({ id }), matchAll: async () => open };
  const players = new Players(pages);
  await players.records.loaded;
  const parts = { heads: new OriginHeads(), keepAlive: new KeepAlive(pages), peerHistory: new PeerHistory() };
  const routes = new PageRoutes({ ...parts, pages, players });
  const engine = new FakeEngine(new Map([[VIDEO, VIDEO_BYTES]]), 1);
  engine.start();
  const catalogue: ListedFiles = engine.catalogue();
  const loaded: string[] = [];
  for (const page of PAGES) {
    if (page !== "public") players.setGuarded(page);
    const port = { postMessage: ({ type }: { type: string }) => type === "loaded" && loaded.push(page) };
    routes.of(page).manifests.update(MANIFEST, catalogue);
    routes.of(page).leaders.lead(MANIFEST, page, Object.assign(port, { close: t.mock.fn() }) as never, {
      hasPeers: true,
      waitsForPeers: false,
    });
  }
  return { routes, loaded };
}

test("a guarded page's requests reach its own engine, whichever tab leads its manifest", async (t) => {
  const { routes } = await stage(t);
  assert.deepEqual(
    [...PAGES, "follower"].map((page) => routes.of(page).leaders.get(MANIFEST)?.pageId),
    [...PAGES, "public"],
  );
});

test("what the Service Worker loads for a guarded page is reported to that page alone", async (t) => {
  const { routes, loaded } = await stage(t);
  for (const page of ["public", "ann", "public"]) {
    routes.requested(page, VIDEO);
    routes.ofUrl(VIDEO).report({ kind: "request", url: VIDEO });
  }
  assert.deepEqual(loaded, ["public", "ann", "ann"]);
});
