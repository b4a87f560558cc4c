import assert from "node:assert/strict";
import { test } from "node:test";
import { readOriginCredentials } from "#signaling/config/origin-credentials.ts";
import { readConfigFile } from "#signaling/config/sources.ts";
import { readPolicyFile } from "#signaling/services/policy/read-policies.ts";
import { readSiteGroupsFile } from "#signaling/services/site-groups/read-groups.ts";

const CDN = "https://cdn.example";
const readConfig = (bytes: Buffer, path: string) =>
  readConfigFile(path, "--config", () => bytes).map(({ value }) => value);
const FILES: readonly (readonly [string, string, (bytes: Buffer, path: string) => unknown])[] = [
  ["config", '"port": 3000', readConfig],
  ["policy", '"*": { "minViewers": 3000 }', readPolicyFile],
  ["site group", '"hq": { "maxViewersPerAddress": 3000 }', readSiteGroupsFile],
  ["credentials", `"${CDN}": { "X-Key": "a" }`, (bytes, path) => readOriginCredentials(bytes, path, [CDN])],
];

for (const [name, member, read] of FILES) {
  test(`the ${name} file is read as people save it, and a mistake is named by its line`, () => {
    const plain = read(Buffer.from(`{ ${member} }`), "a.json");
    const saved = `\ufeff{ // ours\r\n"$comment": "", /* May */ ${member.replace("3000", '"3000"')},\r\n}\r\n`;
    for (const encoding of ["utf8", "utf16le"] as const)
      assert.deepEqual(read(Buffer.from(saved, encoding), "a.json"), plain);
    for (const mistake of ['"a": hidden', '"a b": "hidden"'])
      assert.throws(() => read(Buffer.from(`{ ${member},\n${mistake} }`), "a.json"), {
        code: "bad-option",
        message: /^(?!.*hidden).*in line 2/,
      });
  });
}

test("the config file takes the credentials as an object", () => {
  const json = JSON.stringify({ [CDN]: { "X-Key": "a" } });
  assert.deepEqual(readConfig(Buffer.from(`{ "manifestCredentials": ${json} }`), "a.json"), [json]);
});
