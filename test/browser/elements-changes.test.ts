import { equal } from "../contracts/piece-store.ts";
import { IMAGE, imageUrl, onPage, quiet } from "../support/site/element-page.ts";
import { waitFor } from "../support/wait-for.ts";
import { describe, it } from "./mocha.ts";

const A = imageUrl("a");
const B = imageUrl("b");

const stateOf = (element: HTMLElement) => element.dataset.rivuletState;

describe("A page that changes its marked elements", () => {
  for (const [how, isControlled] of [
    ["without a worker", false],
    ["where a worker answers", true],
  ] as const)
    it(
      `sees what the mark names by then, ${how}`,
      onPage(async ({ list, add, serve }) => {
        for (const url of [A, B]) list(url, IMAGE);
        const image = add("img", { "data-rivulet": A });
        serve(Promise.resolve(), Promise.resolve(isControlled));
        await waitFor(() => image.naturalWidth === 3);
        image.dataset.rivulet = B;
        await waitFor(() => image.currentSrc.endsWith("#b"));
        equal(image.src, B);
        equal(stateOf(image), "done");
      }),
    );

  it(
    "sees the last of two marks, whichever file comes first",
    onPage(async ({ files, list, add, serve }) => {
      let answer = (_: Response): void => undefined;
      files.set(A, { sizeBytes: 1, answer: () => new Promise((resolve) => (answer = resolve)) });
      list(B, IMAGE);
      const image = add("img", { "data-rivulet": A });
      serve();
      await quiet();
      image.dataset.rivulet = B;
      await waitFor(() => image.naturalWidth === 3);
      answer(new Response(IMAGE));
      await quiet();
      equal(image.currentSrc.endsWith("#b"), true);
    }),
  );

  it(
    "sees a picture that is marked when it is long there",
    onPage(async ({ list, add, serve }) => {
      list(A, IMAGE);
      const image = add("img", {});
      serve();
      await quiet();
      image.dataset.rivulet = A;
      await waitFor(() => image.naturalWidth === 3);
      equal(stateOf(image), "done");
    }),
  );

  it(
    "sees what it puts into the element itself",
    onPage(async ({ list, add, serve }) => {
      list(A, IMAGE);
      const image = add("img", { "data-rivulet": A });
      serve();
      await waitFor(() => image.naturalWidth === 3);
      image.src = B;
      await waitFor(() => image.currentSrc === B);
    }),
  );

  it(
    "sees the picture in a copy of the element, too",
    onPage(async ({ list, add, serve }) => {
      list(A, IMAGE);
      const image = add("img", { "data-rivulet": A });
      serve();
      await waitFor(() => image.naturalWidth === 3);
      const copy = image.cloneNode() as HTMLImageElement;
      let errors = 0;
      copy.addEventListener("error", () => errors++);
      image.after(copy);
      await waitFor(() => copy.naturalWidth === 3);
      await quiet();
      equal(errors, 0);
    }),
  );

  it(
    "has the file that a relative URL meant when it was marked, whatever its address is by then",
    onPage(async ({ add, serve }) => {
      const { href } = location;
      const image = add("img", { "data-rivulet": "photo.svg", "data-rivulet-srcset": "wide.svg 9x" });
      const expected = new URL("photo.svg", href).href;
      serve();
      history.replaceState(null, "", "/another/shelf/");
      await waitFor(() => stateOf(image) === "origin");
      const [src, srcset] = [image.src, image.srcset];
      history.replaceState(null, "", href);
      equal(src, expected);
      equal(srcset, `${new URL("wide.svg", href).href} 9x`);
    }),
  );

  for (const [when, prepare] of [
    ["was there before", (host: HTMLElement) => host.attachShadow({ mode: "open" })],
    ["comes later", undefined],
  ] as const)
    it(
      `sees pictures in a shadow root that ${when}`,
      onPage(async ({ list, add, serve }) => {
        list(A, IMAGE);
        const host = add("div", {});
        const before = prepare?.(host);
        serve();
        await quiet();
        const root = before ?? host.attachShadow({ mode: "open" });
        root.innerHTML = `<p><img data-rivulet="${A}"></p>`;
        const image = root.querySelector("img") as HTMLImageElement;
        await waitFor(() => image.naturalWidth === 3);
        equal(stateOf(image), "done");
      }),
    );
});

describe("Marked elements wait for nothing long", () => {
  it(
    "when neither a worker nor an engine comes, they are the browser's, and so are those that come later",
    onPage(async ({ list, add, serve }) => {
      const never = new Promise<never>(() => undefined);
      list(A, IMAGE);
      const image = add("img", { "data-rivulet": A });
      serve(never, never);
      await waitFor(() => stateOf(image) === "origin");
      const late = add("img", { "data-rivulet": A });
      await quiet();
      equal(stateOf(late), "origin");
      equal(late.src, A);
    }),
  );
});
