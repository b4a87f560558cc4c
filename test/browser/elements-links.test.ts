import { equal } from "../contracts/piece-store.ts";
import { AUDIO, IMAGE, onPage, quiet, serveElements } from "../support/site/element-page.ts";
import { waitFor } from "../support/wait-for.ts";
import { describe, it } from "./mocha.ts";

const URL_A = new URL("/files/terrain%20model.stl", location.href).href;
const IPFS_A = "ipfs://bafy/terrain%20model.stl";
const MARKED = { "data-rivulet": "", download: "" };

/** True when the browser would follow the link. The page stays. */
function click(link: Element, init: MouseEventInit = {}): boolean {
  const event = new MouseEvent("click", { bubbles: true, cancelable: true, composed: true, ...init });
  let isLeft = false;
  const stay = () => {
    isLeft = !event.defaultPrevented;
    event.preventDefault();
  };
  // After Rivulet's listener, which is added in the capture phase.
  link.addEventListener("click", () => addEventListener("click", stay, { once: true }), { once: true });
  link.dispatchEvent(event);
  return isLeft;
}

/** Serves the page under a Service Worker that has no file in its scope, so that each click it gets ends at the origin. */
async function underServiceWorker(sizeBytes: number | undefined, run: () => Promise<void>): Promise<void> {
  const stop = serveElements(
    {
      ...{ ready: Promise.resolve(), controlled: Promise.resolve(true), fetch, sizeOf: () => sizeBytes },
      serviceWorker: () => ({}) as ServiceWorker,
    },
    document,
  );
  await run().finally(stop);
}

describe("Download links", () => {
  it(
    "without a Service Worker the click is the browser's, and nothing is fetched",
    onPage(async ({ list, add, serve, fetched }) => {
      list(URL_A, IMAGE);
      const link = add("a", { ...MARKED, href: URL_A });
      serve();
      await quiet();
      equal(click(link), true);
      await quiet();
      equal(link.dataset.rivuletState, "origin");
      equal(fetched.length, 0);
    }),
  );

  it(
    "what the Service Worker cannot take is saved from its URL by the browser, once for two clicks",
    onPage(({ add, saved }) =>
      underServiceWorker(undefined, async () => {
        const link = add("a", { ...MARKED, href: URL_A, download: "map.stl" });
        equal(click(link), false);
        equal(link.dataset.rivuletState, "loading");
        equal(click(link), false);
        await waitFor(() => saved.length > 0);
        await quiet();
        equal(JSON.stringify(saved), JSON.stringify([{ href: URL_A, download: "map.stl" }]));
        equal(link.dataset.rivuletState, "origin");
        click(link);
        await waitFor(() => saved.length > 1);
      }),
    ),
  );

  for (const [sizeBytes, isLeft] of [
    [undefined, true],
    [1000, true],
    [2_000_000, false],
  ] as const)
    it(
      `a link without data-rivulet to a file listed with ${sizeBytes} bytes is ${isLeft ? "the browser's" : "taken"}`,
      onPage(({ add, saved }) =>
        underServiceWorker(sizeBytes, async () => {
          const links = [add("a", { href: URL_A, download: "" }), add("a", { href: "/setup.tar.gz" })];
          for (const link of links) equal(click(link), isLeft);
          await waitFor(() => saved.length === (isLeft ? 0 : links.length));
          for (const link of links) equal(link.dataset.rivuletState, undefined);
        }),
      ),
    );

  it(
    "links to pages and to other hosts are the browser's, and so is a click for another tab or window",
    onPage(({ add }) =>
      underServiceWorker(2_000_000, async () => {
        equal(click(add("a", { href: URL_A, "data-rivulet": "" })), true);
        equal(click(add("a", MARKED)), true);
        equal(click(add("a", { ...MARKED, href: "https://cdn.example/a.zip" })), true);
        const link = add("a", { ...MARKED, href: URL_A });
        for (const init of [{ ctrlKey: true }, { metaKey: true }, { shiftKey: true }, { button: 1 }])
          equal(click(link, init), true);
      }),
    ),
  );

  it(
    "a listener of the page can cancel the click, wherever and whenever it was added",
    onPage(({ add, saved }) =>
      underServiceWorker(2_000_000, async () => {
        const link = add("a", { ...MARKED, href: URL_A });
        for (const target of [link, document, window]) {
          target.addEventListener("click", (event) => event.preventDefault(), { once: true });
          click(link);
        }
        equal(link.dataset.rivuletState, undefined);
        await quiet();
        equal(saved.length, 0);
      }),
    ),
  );

  it(
    "a link in a closed shadow root is taken",
    onPage(({ add, saved }) =>
      underServiceWorker(2_000_000, async () => {
        const shadow = add("div", {}).attachShadow({ mode: "closed" });
        equal(click(shadow.appendChild(add("a", { ...MARKED, href: URL_A }))), false);
        await waitFor(() => saved.length > 0);
      }),
    ),
  );

  it(
    "an ipfs: file is fetched, and saved under the link's name or its own",
    onPage(async ({ list, add, serve, saved, created, revoked, timers }) => {
      const odd = "ipfs://bafy/100%.pdf";
      list(IPFS_A, AUDIO);
      list(odd, AUDIO);
      serve();
      for (const attributes of [{ href: IPFS_A }, { href: IPFS_A, download: "map.stl" }, { href: odd }]) {
        const link = add("a", { ...MARKED, ...attributes });
        equal(click(link), false);
        await waitFor(() => link.dataset.rivuletState === "done");
      }
      equal(saved.map(({ download }) => download).join(), "terrain model.stl,map.stl,100%.pdf");
      equal(saved.map(({ href }) => href).join(), created.join());
      equal(revoked.length, 0);
      for (const timer of timers) timer();
      equal(revoked.join(), created.join());
    }),
  );
});
