import assert from "node:assert/strict";
import { test } from "node:test";
import { readCommand } from "#signaling/config/command.ts";
import { httpUrl, runningServer } from "#test/support/signaling/running-server.ts";
import { startTestOrigin } from "#test/support/test-origin.ts";
import { fixture, missingFrom, withoutAdditions } from "./fixture.ts";

/** The same options in three spellings, and what the released server made of each. */
interface Setup {
  args: string[];
  env: Record<string, string>;
  config: object;
  /** The files that secrets are read from. */
  files: Record<string, string>;
  options: object;
}

const { setups, routes, metrics } = fixture<{
  setups: Setup[];
  routes: { path: string; status: number; type: string; fields: string[]; code?: string }[];
  metrics: string[];
}>("server");

const SOURCES: Record<string, (setup: Setup) => Partial<Pick<Setup, "args" | "env">>> = {
  flags: ({ args }) => ({ args }),
  variables: ({ env }) => ({ env }),
  "keys in the file of --config": () => ({ args: ["--config", "signal.json"] }),
  "keys in the file of RIVULET_SIGNAL_CONFIG": () => ({ env: { RIVULET_SIGNAL_CONFIG: "signal.json" } }),
};

for (const [source, given] of Object.entries(SOURCES)) {
  test(`the server's released ${source} set the same options`, () => {
    for (const setup of setups) {
      const readFile = (path: string) => Buffer.from(setup.files[path] ?? JSON.stringify(setup.config));
      const command = readCommand({ args: [], env: {}, readFile, ...given(setup) });
      const expected = { type: "run", options: setup.options };
      assert.deepEqual(withoutAdditions(command, expected), expected);
    }
  });
}

test("the server takes the released flags that only print", () => {
  const flags = { "--print-config": "print-config", "--version": "version", "--help": "help", "-h": "help" };
  for (const [flag, type] of Object.entries(flags))
    assert.equal(readCommand({ args: [flag], env: {}, readFile: assert.fail }).type, type);
});

test("the released routes answer with the same status, fields and error codes", async (t) => {
  const origin = await startTestOrigin({ files: new Map([["/film.bin", Buffer.from("film")]]) });
  t.after(() => origin.close());
  const server = await runningServer(t, {
    origins: [origin.url],
    manifestAllowPrivate: true,
    manifestPatienceMs: 60_000,
  });
  for (const { path, status, type, fields, code } of routes) {
    const response = await fetch(httpUrl(server, path.replace("ORIGIN", origin.url)));
    const text = await response.text();
    assert.equal(response.status, status, path);
    assert.equal(response.headers.get("content-type")?.split(";")[0], type, path);
    const body = type === "application/json" ? JSON.parse(text) : {};
    assert.deepEqual(missingFrom(Object.keys(body), fields), []);
    assert.equal(body.code, code);
  }
});

test("the released metrics have the same names and types", async (t) => {
  const server = await runningServer(t, { origins: ["https://cdn.example"] });
  const text = await (await fetch(httpUrl(server, "/metrics"))).text();
  assert.deepEqual(missingFrom(text.match(/(?<=^# TYPE ).+/gm) ?? [], metrics), []);
});
