import assert from "node:assert/strict";
import { test } from "node:test";
import { canonicalUrl } from "#sdk/content/stream-urls.ts";
import { urlDifference } from "#sdk/content/url-difference.ts";
import { fc } from "#test/support/fast-check.ts";

const url = (path: string) => `https://cdn.example${path}`;
const flagsOf = (a: string, b: string) => urlDifference(url(a), url(b))?.flags;
const uuid = (digit: string) => "xxxxxxxa-xxxx-4xxx-8xxx-xxxxxxxxxxxx".replaceAll("x", digit);

for (const [template, ids, canonical] of [
  ["/vod/media_wID_7.ts", ["1234567890", "1298765432", "98765"], "/vod/media_7.ts"],
  ["/vod/media_wID_b800000_7.ts", ["1234567890", "987654321", "55555555"], "/vod/media_b800000_7.ts"],
  ["/vod/ID/720p/7.ts", ["3fa81c07", "9b20e6d1", "00000000"], "/vod/720p/7.ts"],
  ["/ID/cafe1234/7.ts", ["3fa81c07", "9b20e6d1", "ffffffff"], "/cafe1234/7.ts"],
  ["/vod/ID/7.ts", [uuid("1"), uuid("e"), uuid("7")], "/vod/7.ts"],
  ["/vod/seg-ID-7.ts", [uuid("1"), uuid("e"), uuid("7")], "/vod/seg-7.ts"],
  ["/token=ID/vod/7.ts", ["a-b_c~1", "Zz9", "x"], "/vod/7.ts"],
  ["/vod/s-ID/7.ts", ["Xy_3kQ9z", "p-0LmN2a", "AAAAAAAA"], "/vod/7.ts"],
] as const)
  test(`the pattern that two viewers of ${template} show holds for a third`, () => {
    const paths = ids.map((id) => template.replace("ID", id));
    const [, pattern = "none"] =
      /^--manifest-ignore-path "(.*)"$/.exec(flagsOf(paths[0] ?? "", paths[1] ?? "") ?? "") ?? [];
    for (const path of paths)
      assert.equal(canonicalUrl({ ignoreQuery: [], ignorePath: [pattern] })(url(path)), url(canonical));
  });

test("the parameters that differ are named, and no others", () => {
  assert.equal(
    flagsOf("/7.ts?v=2&u=1&t=a", "/7.ts?v=2&u=2&t=b"),
    "--manifest-ignore-query u --manifest-ignore-query t",
  );
});

test("a digest and a time in the path get a pattern each", () => {
  const paths = ["/3fa81c079b20e6d1/1798930000/v/7.ts", "/c4d07a1e07e1b5fa/1798930004/v/7.ts"] as const;
  const { flags = "", rest } = urlDifference(url(paths[0]), url(paths[1])) ?? {};
  const ignorePath = Array.from(flags.matchAll(/"(.*?)"/g), ([, pattern = ""]) => pattern);
  const names = paths.map((path) => canonicalUrl({ ignoreQuery: [], ignorePath })(url(path)));
  assert.deepEqual([...names, rest], Array(3).fill(url("/v/7.ts")));
  assert.equal(flagsOf("/aaaaaaaa/bbbbbbbb/cccccccc/7.ts", "/dddddddd/eeeeeeee/ffffffff/7.ts"), undefined);
});

test("no pattern is given that would also remove the title's id", () => {
  assert.equal(
    flagsOf("/v/cafe1234/3fa81c07/7.ts", "/v/cafe1234/9b20e6d1/7.ts"),
    "--manifest-ignore-path REGEX",
  );
});

test("renditions, numbers, hosts and several parts are no viewer's id", () => {
  assert.equal(flagsOf("/720p/7.ts", "/1080p/7.ts"), undefined);
  assert.equal(flagsOf("/seg-7.ts", "/seg-8.ts"), undefined);
  assert.equal(flagsOf("/7.ts", "/7.ts"), undefined);
  assert.equal(flagsOf("/7.ts", ".net/7.ts"), undefined);
  assert.equal(flagsOf("/aaaaaaaa/7.ts", "/bbbbbbbb/8.ts"), undefined);
});

test("a client's URL puts nothing into the flags that a shell would run", async () => {
  const text = fc.string({ unit: fc.constantFrom(..."ab1_-.=/?&$`\"';!(\\ \n"), maxLength: 12 });
  await fc.assert(
    fc.property(text, text, text, (start, a, b) => {
      const flags = flagsOf(`/${start}aaaaaaa${a}/7.ts`, `/${start}bbbbbbb${b}/7.ts`) ?? "";
      assert.match(
        flags,
        /^(--manifest-ignore-query \w[\w.-]* ?)*$|^(--manifest-ignore-path (REGEX|"[^"$`!\s]*[^\\]")( (?=-)|$))+$/,
      );
    }),
    { seed: 1, numRuns: 3000 },
  );
});
