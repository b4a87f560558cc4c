import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { readSourceTree } from "./source-tree.ts";

const SERVICES = "packages/signaling/src/services/";
const REGISTRY = `${SERVICES}index.ts`;
const files = readSourceTree(join(import.meta.dirname, "../../"));

function serviceOf(path = ""): string | undefined {
  return path.startsWith(SERVICES) && path !== REGISTRY
    ? path.slice(SERVICES.length).split("/")[0]
    : undefined;
}

test("each service of the server is imported once, by the registry: never by the core or by another service", () => {
  const services = new Set(files.flatMap(({ path }) => serviceOf(path) ?? []));
  const fromOutside = files.flatMap(({ path, imports }) =>
    imports
      .filter(({ target }) => serviceOf(target) !== undefined && serviceOf(target) !== serviceOf(path))
      .map(({ target }) => `${path} → ${target}`),
  );
  assert.ok(services.size > 0);
  const registered = [...services].map((name) => `${REGISTRY} → ${SERVICES}${name}/service.ts`);
  assert.deepEqual(fromOutside.sort(), registered.sort());
});
