import type { PageLinks } from "#sdk/client/prefetch-hints.ts";
import { watchLinks } from "#sdk/site/link-watcher.ts";
import { waitFor } from "../support/wait-for.ts";
import { describe, it } from "./mocha.ts";

/** Watches a page with this markup. `reports` waits until the paths are these, or `busy`. */
async function onPage(
  html: string,
  run: (box: HTMLElement, reports: (paths: string) => Promise<unknown>) => Promise<void>,
) {
  const box = document.body.appendChild(Object.assign(document.createElement("div"), { innerHTML: html }));
  const stop = new AbortController();
  let reported = "";
  const onChange = (links: PageLinks) => {
    reported = links
      ? [...links.first, ...links.rest].map(([, url]) => new URL(url).pathname).join(" ")
      : "busy";
  };
  watchLinks(onChange, { signal: stop.signal, isWanted: () => true });
  try {
    await run(box, (paths) => waitFor(() => reported, { until: (now) => now === paths }));
  } finally {
    stop.abort();
    box.remove();
  }
}

describe("the links whose pages are prefetched", () => {
  it("are the one pointed at, the next page, the visible ones and the others, of this site only", async () => {
    const html = `<a href="/far" style="position: absolute; top: 500vh">far</a> <a href="/near#a">near</a>
      <a href="/near#b">again</a> <a href="/next" rel="next">next</a> <a href="#here">here</a>
      <a href="https://other.example/">other</a> <a href="/file" download>file</a> <svg><a href="/svg"></a></svg>
      <p data-rivulet-prefetch="off"><a href="/excluded">excluded</a></p>`;
    await onPage(html, async (box, reports) => {
      await reports("/next /near /far");
      box.querySelector("a")?.dispatchEvent(new PointerEvent("pointerover", { bubbles: true }));
      await reports("/far /next /near /far");
    });
  });

  it("are none while a video plays and loads", async () => {
    await onPage('<a href="/a">a</a><video muted></video>', async (box, reports) => {
      const video = box.lastElementChild as HTMLVideoElement;
      // Nothing fills this source, so the player keeps loading.
      video.src = URL.createObjectURL(new MediaSource());
      video.play().catch(() => undefined);
      await reports("busy");
      video.pause();
      await reports("/a");
    });
  });
});
