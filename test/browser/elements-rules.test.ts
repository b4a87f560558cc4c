import { equal } from "../contracts/piece-store.ts";
import { AUDIO, IMAGE, imageUrl, onPage, quiet } from "../support/site/element-page.ts";
import { waitFor } from "../support/wait-for.ts";
import { describe, it } from "./mocha.ts";

const A = imageUrl("a");
const B = imageUrl("b");
const C = imageUrl("c");

const stateOf = (element: HTMLElement) => element.dataset.rivuletState;

/** A picture with a `source` for windows that match the query. Both files are listed. */
function inPicture(room: HTMLElement, source: string, img: string): HTMLImageElement {
  room.innerHTML = `<picture><source ${source}><img ${img}></picture>`;
  return room.querySelector("img") as HTMLImageElement;
}

describe("Responsive images with data-rivulet", () => {
  it(
    "by the width that sizes gives: that file alone is fetched, and has its size on the page",
    onPage(async ({ list, add, serve, fetched }) => {
      for (const url of [A, B, C]) list(url, IMAGE);
      const srcset = `${A} 6w, ${B} 60000w`;
      const image = add("img", { "data-rivulet": C, "data-rivulet-srcset": srcset, sizes: "2px" });
      serve();
      await waitFor(() => image.naturalWidth > 0);
      equal(fetched.join(), A);
      // Three of six pixels, shown as two.
      equal(image.naturalWidth, 1);
      equal(image.src, C);
    }),
  );

  for (const [what, source, expected] of [
    ["fits the window", `media="(min-width: 1px)"`, B],
    ["is for other windows", `media="(max-width: 1px)"`, A],
    ["is of a type that it shows", `type="image/svg+xml"`, B],
    ["is of a type that it does not know", `type="image/unheard-of"`, A],
  ] as const)
    it(
      `by whether the source of a picture ${what}`,
      onPage(async ({ list, add, serve, fetched }) => {
        for (const url of [A, B]) list(url, IMAGE);
        const image = inPicture(
          add("div", {}),
          `${source} data-rivulet-srcset="${B}"`,
          `data-rivulet="${A}"`,
        );
        serve();
        await waitFor(() => image.naturalWidth === 3);
        equal(fetched.join(), expected);
      }),
    );

  it(
    "anew when the page changes a condition",
    onPage(async ({ list, add, serve, fetched }) => {
      for (const url of [A, B]) list(url, IMAGE);
      const marked = `media="(max-width: 1px)" data-rivulet-srcset="${B}"`;
      const image = inPicture(add("div", {}), marked, `data-rivulet="${A}"`);
      serve();
      await waitFor(() => image.naturalWidth === 3);
      image.parentElement?.querySelector("source")?.setAttribute("media", "(min-width: 1px)");
      await waitFor(() => image.currentSrc.endsWith("#b"));
      equal(fetched.join(), [A, B].join());
    }),
  );

  it(
    "and what it loads by itself is not fetched",
    onPage(async ({ list, add, serve, fetched }) => {
      for (const url of [A, B]) list(url, IMAGE);
      const image = inPicture(add("div", {}), `srcset="${B}"`, `data-rivulet="${A}"`);
      serve();
      await waitFor(() => stateOf(image) === "origin");
      equal(image.currentSrc, B);
      equal(fetched.length, 0);
    }),
  );
});

describe("Marked elements load when the browser would load them", () => {
  it(
    "a lazy picture when the visitor comes near it",
    onPage(async ({ list, add, serve, fetched }) => {
      for (const url of [A, B]) list(url, IMAGE);
      const near = add("img", { "data-rivulet": A, loading: "lazy" });
      const between = add("p", { style: "height: 9000px" });
      const far = add("img", { "data-rivulet": B, loading: "lazy" });
      serve();
      await waitFor(() => near.naturalWidth === 3);
      equal(fetched.join(), A);
      equal(stateOf(far), "loading");
      between.remove();
      await waitFor(() => far.naturalWidth === 3);
    }),
  );

  it(
    "a lazy picture at once when it is no longer lazy",
    onPage(async ({ list, add, serve }) => {
      list(A, IMAGE);
      add("p", { style: "height: 9000px" });
      const image = add("img", { "data-rivulet": A, loading: "lazy" });
      serve();
      await quiet();
      image.loading = "eager";
      await waitFor(() => image.naturalWidth === 3);
    }),
  );

  for (const preload of ["none", "metadata"])
    it(
      `a player with preload="${preload}" is the browser's, for it loads little or nothing`,
      onPage(async ({ list, add, serve, fetched }) => {
        list("/sound.wav", AUDIO);
        const audio = add("audio", { "data-rivulet": "/sound.wav", preload });
        serve();
        await waitFor(() => stateOf(audio) === "origin");
        equal(audio.getAttribute("src"), "/sound.wav");
        equal(fetched.length, 0);
      }),
    );

  it(
    "who plays a film does not wait until all of it is there",
    onPage(async ({ files, add, serve }) => {
      const url = URL.createObjectURL(AUDIO);
      files.set(url, { sizeBytes: AUDIO.size, answer: () => new Promise(() => undefined) });
      const film = add("video", { "data-rivulet": url });
      // Browsers do not let a page play sound without a click.
      film.muted = true;
      serve();
      await quiet();
      film.play().catch(() => undefined);
      await waitFor(() => film.readyState >= HTMLMediaElement.HAVE_METADATA);
      equal(stateOf(film), "origin");
      equal(film.src, url);
    }),
  );

  it(
    "the part that a URL names is the part that is shown",
    onPage(async ({ list, add, serve }) => {
      list("/sound.wav#t=0.05", AUDIO);
      const audio = add("audio", { "data-rivulet": "/sound.wav#t=0.05" });
      serve();
      await waitFor(() => audio.currentTime > 0);
      equal(audio.src.startsWith("blob:"), true);
    }),
  );
});
