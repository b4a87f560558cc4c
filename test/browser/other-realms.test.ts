import { plainGet } from "#sdk/client/http.ts";
import { withNamed } from "#sdk/client/prefetch-hints.ts";
import { readProblem } from "#sdk/share/browser/disk-errors.ts";
import { droppedFiles, selectFiles } from "#sdk/share/browser/selected-files.ts";
import { lazySource } from "#sdk/video/players/lazy-source.ts";
import type { SegmentSource } from "#sdk/video/players/segment-source.ts";
import { equal } from "../contracts/piece-store.ts";
import { IMAGE, imageUrl, onPage } from "../support/site/element-page.ts";
import { waitFor } from "../support/wait-for.ts";
import { describe, it } from "./mocha.ts";
import { inFolder, put } from "./share-stage.ts";

const SITE = "https://site.example/";
const frame = document.body.appendChild(document.createElement("iframe")).contentWindow as typeof window;

describe("Values that a frame made", () => {
  it("are shared: files, a file list, a drop and a folder", async () => {
    const file = new frame.File(["a"], "a.txt");
    const drop = new frame.DataTransfer();
    drop.items.add(file);
    for (const files of [await selectFiles([file]), await selectFiles(drop.files), await droppedFiles(drop)])
      equal(files.map(({ path }) => path).join(), "a.txt");
    await inFolder(async (own) => {
      await put(own, "inner/b.txt", new Uint8Array(1));
      const folder = await (await frame.navigator.storage.getDirectory()).getDirectoryHandle(own.name);
      equal((await selectFiles([folder]))[0]?.path, `${own.name}/inner/b.txt`);
    });
  });

  it("keep their meaning as disk errors", async () => {
    equal(readProblem("a.txt", new frame.DOMException("", "NotReadableError")).code, "file-changed");
  });

  it("are fetched and prefetched: a request with its method, range and signal, and a URL", async () => {
    const request = new frame.Request(`${SITE}a.bin`, { headers: { range: "bytes=1-2" } });
    const read = plainGet(request, undefined, SITE);
    equal(`${read?.url} ${read?.range}`, `${SITE}a.bin bytes=1-2`);
    equal(read?.signal, request.signal);
    equal(plainGet(new frame.Request(SITE, { method: "POST" }), undefined, SITE), undefined);
    equal(withNamed([], new frame.URL(`${SITE}b.bin`), SITE).join(), `named,${SITE}b.bin`);
  });

  it("stand for a player's source: a promise", async () => {
    const source: SegmentSource = { fetch: async () => new Response("segment"), line: undefined };
    const lazy = lazySource(frame.Promise.resolve(source));
    await new Promise((resolve) => setTimeout(resolve));
    equal(lazy(), source);
  });

  it(
    "are served once they are in the page: a picture with data-rivulet",
    onPage(async ({ list, add, serve, fetched }) => {
      const [chosen, fallback] = [imageUrl("chosen"), imageUrl("fallback")];
      for (const url of [chosen, fallback]) list(url, IMAGE);
      serve();
      const picture = frame.document.createElement("picture");
      picture.appendChild(frame.document.createElement("source")).dataset.rivuletSrcset = chosen;
      const image = picture.appendChild(frame.document.createElement("img"));
      image.dataset.rivulet = fallback;
      add("div", {}).append(picture);
      await waitFor(() => image.naturalWidth > 0);
      equal(fetched.join(), chosen);
    }),
  );
});
