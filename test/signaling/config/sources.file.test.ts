import assert from "node:assert/strict";
import { test } from "node:test";
import { DEFAULTS, type SignalingOptions } from "#signaling/config/assemble.ts";
import { printedConfig, readCommand } from "#signaling/config/command.ts";
import { AS_FILE_KEY, AS_FLAG, AS_KEY, targetOf, targets } from "#signaling/config/option-names.ts";
import { OPTION_NAMES } from "#signaling/config/options.ts";
import { readEnvironment } from "#signaling/config/sources.ts";
import { complains } from "../../support/signaling/bad-option.ts";

function saved(content: string | Uint8Array, env: Readonly<Record<string, string>> = {}): SignalingOptions {
  const readFile = () => Buffer.from(content);
  const command = readCommand({ args: ["--config", "a.json"], env, readFile });
  assert.equal(command.type, "run");
  return command.options;
}

const utf16be = (text: string) => Buffer.from(text, "utf16le").swap16();

test("a configuration file is taken in every encoding that editors save as text", () => {
  const text = '{"port": 8080, "tokenAudience": "Zürich"}';
  const files = {
    "UTF-8": text,
    "UTF-8 with a mark": `\ufeff${text}`,
    "UTF-16": Buffer.from(`\ufeff${text}`, "utf16le"),
    "UTF-16 without a mark": Buffer.from(text, "utf16le"),
    "UTF-16, big end first": utf16be(`\ufeff${text}`),
    "UTF-16, big end first, without a mark": utf16be(text),
    "lines of Windows": text.replace(", ", ",\r\n"),
  };
  for (const [name, content] of Object.entries(files)) {
    const { port, tokenAudience } = saved(content);
    assert.deepEqual([port, tokenAudience], [8080, "Zürich"], name);
  }
  assert.throws(
    () => saved(Buffer.from('{\n"tokenAudience": "Zürich"}', "latin1")),
    complains(/^a\.json cannot be read: line 2 is not text in UTF-8; save the file as UTF-8\.$/),
  );
});

test("comments are taken, and a comma behind the last entry", () => {
  const text = `
    // for the proxy
    {
      "$schema": "https://www.example/schema.json",
      "//": "a comment where there are none",
      "port": 8080, /* as in
      the proxy */
      "host": "http://[::1]//x", # not yet
    }`.replace("# not yet", "// not yet");
  const { port, host } = saved(text);
  assert.deepEqual([port, host], [8080, "http://[::1]//x"]);
});

test("a value is taken as a command line would have it, where it can mean only one thing", () => {
  const cases: readonly (readonly [string, Partial<SignalingOptions>])[] = [
    ['{"port": "8080"}', { port: 8080 }],
    ['{"port": " 8080 "}', { port: 8080 }],
    ['{"logLevel": "Info"}', { logLevel: "info" }],
    ['{"webTorrent": "False"}', { webTorrent: false }],
    ['{"webTorrent": "yes"}', { webTorrent: true }],
    ['{"allowOrigins": "https://www.example"}', { allowOrigins: ["https://www.example"] }],
    ['{"allowOrigins": "https://a.example, https://b.example"}', twoOrigins],
    ['{"allowOrigins": ["https://a.example,https://b.example"]}', twoOrigins],
    ['{"allowOrigins": []}', { allowOrigins: [] }],
    ['{"trustProxy": 2}', { trustProxy: ["2"] }],
    ['{"trustProxy": [2]}', { trustProxy: ["2"] }],
    ['{"trustProxy": "Loopback"}', { trustProxy: ["loopback"] }],
  ];
  for (const [text, expected] of cases) assert.deepEqual(saved(text), { ...DEFAULTS, ...expected }, text);
});

const twoOrigins = { allowOrigins: ["https://a.example", "https://b.example"] };

test("no list of origins that was left empty by mistake lets in everybody", () => {
  for (const value of ['""', '[""]', '" , "', "null", "[null]", "{}"])
    assert.throws(
      () => saved(`{"allowOrigins": ${value}}`),
      complains(/^allowOrigins in line 1 of a\.json takes/),
      value,
    );
});

test("an option's key may be written as its flag and its variable are, and means one option only", () => {
  for (const target of targets()) {
    const flag = AS_FLAG.spell(target);
    const snake = AS_KEY.spell(target).replace(/[A-Z]/g, (letter) => `_${letter}`);
    const camel = flag.slice(2).replace(/-./g, (part) => part.slice(1).toUpperCase());
    for (const key of [flag, flag.slice(2), camel, snake, `RIVULET_SIGNAL_${snake.toUpperCase()}`])
      assert.deepEqual(targetOf(key, AS_FILE_KEY), target, key);
  }
  assert.deepEqual(saved('{"allowOrigin": "https://www.example"}').allowOrigins, ["https://www.example"]);
  assert.throws(
    () => saved('{"allowOrigin": "https://a.example",\n"allowOrigins": "https://b.example"}'),
    complains(
      /^allowOrigin in line 1 of a\.json and allowOrigins in line 2 of a\.json are mutually exclusive/,
    ),
  );
});

test("what is wrong in a file is named with its line", () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['{\n"maxRoms": 1}', /^There is no option maxRoms, in line 2 of a\.json; did you mean maxRooms\?$/],
    ['{\n\n"port": "http"}', /^port in line 3 of a\.json must be an integer from 0 to 65535, not http\.$/],
    ['{"tlsCert": "C:\\new\\tls.pem"}', /^tlsCert in line 1 of a\.json has an unescaped backslash/],
    ["", /^a\.json is not JSON but empty\.$/],
    ["{'port': 1}", /^a\.json is not JSON in line 1: only " is allowed as a quote\.$/],
    ["{“port”: 1}", /only " is allowed/],
    ["{\nport: 1}", /in line 2: a name must be in double quotes/],
    ["port: 1", /in line 1: a name must be in double quotes/],
    ['{"host": localhost}', /in line 1: a string must be in double quotes/],
    ['{"port": 1\n\n"host": "a"}', /in line 1: a comma is missing after a value/],
    ['{"port" 1}', /a colon is missing/],
    ['{"port" = 1}', /use a colon between name and value/],
    ['{"port": 1\n', /a } is missing/],
    ['{"port": 1}\n{"host": "a"}', /in line 2: there is content outside the outermost { }/],
    ['{\n# for the proxy\n"port": 1}', /in line 2: a comment must begin with \/\/, not with #/],
    ['{"webTorrent": True}', /true, false and null must be lower case/],
    ['{"maxRooms": 10,000}', /a number must have digits only/],
    ['{"maxRooms": 10_000}', /a number must have digits only/],
    ['{"tlsCert": "C:\\keys\\a.pem"}', /a backslash must be doubled/],
    ['{"host": "a}\n', /the closing double quote of a string is missing/],
    ['{"port":\u00a01}', /an invisible character/],
    ['{"port": 1 /* x }', /a comment that begins with \/\* does not end/],
  ];
  for (const [text, pattern] of cases) assert.throws(() => saved(text), complains(pattern), text);
});

test("what --print-config shows is taken again, but not the word that hides a secret", () => {
  const options = saved('{"port": 1, "allowOrigins": "https://www.example", "turnSecret": "hunter2"}');
  const text = printedConfig(options);
  assert.throws(
    () => saved(text),
    complains(/^turnSecret in line \d+ of a\.json is the placeholder that --print-config prints/),
  );
  const withSecret = text.replace("(secret)", "hunter2");
  assert.deepEqual(saved(Buffer.from(`\ufeff${withSecret}`, "utf16le")), options);
});

test("a variable is taken as Docker hands it on: with its quotes, and the line's end of Windows", () => {
  const env = {
    RIVULET_SIGNAL_PORT: '"8080"',
    RIVULET_SIGNAL_HOST: "'::1'\r",
    RIVULET_SIGNAL_ALLOW_ORIGIN: '"https://a.example,https://b.example"\r',
    RIVULET_SIGNAL_WEB_TORRENT: "Off",
    RIVULET_SIGNAL_TURN_SECRET: '"quoted"',
  };
  const { port, host, allowOrigins, webTorrent, turnSecret } = saved("{}", env);
  assert.deepEqual([port, host, webTorrent], [8080, "::1", false]);
  assert.deepEqual(allowOrigins, twoOrigins.allowOrigins);
  assert.equal(turnSecret, '"quoted"', "a secret may have quotes");
  assert.equal(readEnvironment({ RIVULET_SIGNAL_CONFIG: '"b.json"\r' }).configPath, "b.json");
});

test("no two options are told apart by signs and capitals alone", () => {
  const letters = OPTION_NAMES.map((name) => name.toLowerCase());
  assert.equal(new Set(letters).size, OPTION_NAMES.length);
});
