import assert from "node:assert/strict";
import { generateKeyPairSync } from "node:crypto";
import { test } from "node:test";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { readCommand } from "#signaling/config/command.ts";
import { OPTION_NAMES, rowOf } from "#signaling/config/options.ts";
import { complains } from "../../support/signaling/bad-option.ts";

interface Sources {
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
}

function options({ args = [], env = {}, files = {} }: Sources) {
  const readFile = (path: string) => Buffer.from(files[path] ?? assert.fail(`no such file, open '${path}'`));
  const command = readCommand({ args, env: { HOME: "/root", ...env }, readFile });
  assert.equal(command.type, "run");
  return command.options;
}

const refuses = (sources: Sources, pattern: RegExp) =>
  assert.throws(() => options(sources), complains(pattern), JSON.stringify(sources));

test("a later source wins: defaults, the file, the environment, the flags", () => {
  const files = { "a.json": '{"port":1,"maxRooms":1,"messageRate":1}' };
  const env = { RIVULET_SIGNAL_CONFIG: "a.json", RIVULET_SIGNAL_PORT: "2", RIVULET_SIGNAL_MAX_ROOMS: "2" };
  const { port, maxRooms, messageRate, messageBurst } = options({ files, env, args: ["--port", "3"] });
  assert.deepEqual([port, maxRooms, messageRate, messageBurst], [3, 2, 1, DEFAULTS.messageBurst]);
});

test("the flag says which file, whatever the environment says", () => {
  const files = { "a.json": '{"port":1}' };
  const env = { RIVULET_SIGNAL_CONFIG: "gone.json" };
  assert.equal(options({ files, env, args: ["--config", "a.json"] }).port, 1);
});

test("every option can be set by a variable of its name", () => {
  for (const name of OPTION_NAMES) {
    const row = rowOf(name);
    if (row.kind !== "number") continue;
    const variable = `RIVULET_SIGNAL_${name.replace(/[A-Z]/g, (letter) => `_${letter}`).toUpperCase()}`;
    assert.deepEqual(options({ env: { [variable]: String(row.max) } }), { ...DEFAULTS, [name]: row.max });
  }
});

test("lists in a variable have commas or spaces between them, and switches say true or false", () => {
  const env = {
    RIVULET_SIGNAL_ALLOW_ORIGINS: "https://a.example, https://b.example https://c.example",
    RIVULET_SIGNAL_WEB_TORRENT: "false",
  };
  const { allowOrigins, webTorrent } = options({ env });
  assert.deepEqual(allowOrigins, ["https://a.example", "https://b.example", "https://c.example"]);
  assert.equal(webTorrent, false);
  assert.equal(options({ env: { RIVULET_SIGNAL_WEB_TORRENT: "1" } }).webTorrent, true);
});

test("an empty variable says nothing", () => {
  assert.deepEqual(options({ env: { RIVULET_SIGNAL_PORT: "", RIVULET_SIGNAL_CONFIG: "" } }), DEFAULTS);
});

test("what Kubernetes says of services named rivulet-signal and rivulet-signal-metrics is no option", () => {
  const env = {
    RIVULET_SIGNAL_SERVICE_HOST: "10.0.0.1",
    RIVULET_SIGNAL_SERVICE_PORT: "8787",
    RIVULET_SIGNAL_SERVICE_PORT_WSS: "8787",
    RIVULET_SIGNAL_PORT: "tcp://10.0.0.1:8787",
    RIVULET_SIGNAL_PORT_8787_TCP: "tcp://10.0.0.1:8787",
    RIVULET_SIGNAL_PORT_8787_TCP_PROTO: "tcp",
    RIVULET_SIGNAL_PORT_8787_TCP_PORT: "8787",
    RIVULET_SIGNAL_PORT_8787_TCP_ADDR: "10.0.0.1",
    RIVULET_SIGNAL_METRICS_PORT: "tcp://10.0.0.2:80",
  };
  assert.deepEqual(options({ env }), DEFAULTS);
});

test("a bad variable is named as such", () => {
  const port = "RIVULET_SIGNAL_PORT";
  refuses({ env: { [port]: "http" } }, /^RIVULET_SIGNAL_PORT must be an integer from 0/);
  refuses(
    { env: { RIVULET_SIGNAL_PROT: "1" } },
    /^There is no option RIVULET_SIGNAL_PROT; did you mean RIVULET_SIGNAL_PORT\?$/,
  );
  refuses({ env: { RIVULET_SIGNAL_COFNIG: "1" } }, /did you mean RIVULET_SIGNAL_CONFIG\?$/);
  refuses(
    { env: { RIVULET_SIGNAL_TURN_SECRT_FILE: "x" } },
    /did you mean RIVULET_SIGNAL_TURN_SECRET_FILE\?$/,
  );
  refuses({ env: { RIVULET_SIGNAL_XYZZYXYZZY: "" } }, /^There is no option RIVULET_SIGNAL_XYZZYXYZZY\.$/);
  refuses(
    { env: { RIVULET_SIGNAL_WEB_TORRENT: "maybe" } },
    /^RIVULET_SIGNAL_WEB_TORRENT must be true or false, not maybe\.$/,
  );
  refuses(
    { env: { RIVULET_SIGNAL_TLS_KEY: "k" } },
    /^RIVULET_SIGNAL_TLS_KEY needs RIVULET_SIGNAL_TLS_CERT too\.$/,
  );
});

test("a bad file is named with the key, and never quoted", () => {
  const args = ["--config", "a.json"];
  const cases: readonly (readonly [string, RegExp])[] = [
    ['{"maxRoms":1}', /^There is no option maxRoms, in line 1 of a\.json; did you mean maxRooms\?$/],
    ['{"maxRooms":"many"}', /^maxRooms in line 1 of a\.json must be an integer/],
    ['{"allowOrigins":"a.example"}', /^allowOrigins in line 1 of a\.json takes origins/],
    ['{"tlsCert":"c"}', /^tlsCert in line 1 of a\.json needs tlsKey in a\.json too\.$/],
    ["[1]", /^a\.json must hold a JSON object such as/],
    ["null", /^a\.json must hold a JSON object such as/],
    ['{"turnSecret":\n hunter2}', /^((?!hunter2).)*a\.json is not JSON((?!hunter2).)*$/],
    ['{"tokenSecret":"hunter2"}', /^((?!hunter2).)*tokenSecret in line 1 of a\.json takes((?!hunter2).)*$/],
  ];
  for (const [text, pattern] of cases) refuses({ args, files: { "a.json": text } }, pattern);
  refuses({ args: ["--config", "gone.json"] }, /^--config cannot be read: no such file/);
  refuses(
    { env: { RIVULET_SIGNAL_CONFIG: "gone.json" } },
    /^RIVULET_SIGNAL_CONFIG cannot be read: no such file/,
  );
});

test("what is overridden is checked all the same", () => {
  refuses({ args: ["--port", "1"], env: { RIVULET_SIGNAL_PORT: "x" } }, /^RIVULET_SIGNAL_PORT must be/);
});

test("a secret is read from its file, without the line's end, by each source", () => {
  const files = {
    "secret.txt": "hunter2\n",
    "windows.txt": "hunter2\r\n",
    "notepad.txt": Buffer.from("\ufeffhunter2\r\n", "utf16le"),
    "mark.txt": "\ufeffhunter2 \n  \n",
    "a.json": '{"turnSecretFile":"secret.txt"}',
  };
  const cases: readonly Sources[] = [
    { args: ["--turn-secret-file", "secret.txt"] },
    { args: ["--turn-secret-file=windows.txt"] },
    { args: ["--turn-secret-file=notepad.txt"] },
    { args: ["--turn-secret-file=mark.txt"] },
    { env: { RIVULET_SIGNAL_TURN_SECRET_FILE: "secret.txt" } },
    { args: ["--config", "a.json"] },
  ];
  for (const sources of cases) assert.equal(options({ ...sources, files }).turnSecret, "hunter2");
});

test("a token secret that its issuer may read as other bytes is refused, and so is what is no text", () => {
  const secret = "hunter2".repeat(5);
  const args = ["--token-secret-file", "secret.txt"];
  for (const content of [`\ufeff${secret}`, Buffer.from(`\ufeff${secret}`, "utf16le")])
    refuses(
      { args, files: { "secret.txt": content } },
      /^--token-secret-file ((?!hunter2).)*save it as plain UTF-8/,
    );
  refuses(
    { args, files: { "secret.txt": Buffer.alloc(48, 0xf5) } },
    /^--token-secret-file cannot be read: line 1 is not text in UTF-8/,
  );
});

test("a public key is no secret to verify tokens with", () => {
  const publicKey = generateKeyPairSync("ed25519").publicKey.export({ format: "pem", type: "spki" });
  refuses(
    { args: ["--token-secret-file", "key.pem"], files: { "key.pem": publicKey } },
    /^--token-secret-file is a public key, so anyone could sign .* as a JWKS with --token-jwks\.$/,
  );
});

test("a secret that is given both ways by one source is a mistake, by two the later wins", () => {
  const files = { "secret.txt": "hunter2\n", "a.json": '{"turnSecret":"a","turnSecretFile":"secret.txt"}' };
  refuses(
    { files, args: ["--turn-secret", "a", "--turn-secret-file", "secret.txt"] },
    /^--turn-secret and --turn-secret-file are mutually exclusive/,
  );
  refuses(
    { files, args: ["--config", "a.json"] },
    /^turnSecret in line 1 of a\.json and turnSecretFile in line 1 of a\.json are mutually exclusive/,
  );
  const env = { RIVULET_SIGNAL_TURN_SECRET: "a" };
  assert.equal(options({ files, env, args: ["--turn-secret-file", "secret.txt"] }).turnSecret, "hunter2");
});

test("a secret's file that cannot be read, or holds too little, is named and not shown", () => {
  const files = { "secret.txt": "hunter2\n", "empty.txt": "\n", "a.json": '{"turnSecretFile":5}' };
  refuses({ args: ["--turn-secret-file", "gone.txt"] }, /^--turn-secret-file cannot be read: no such file/);
  refuses(
    { files, args: ["--turn-secret-file", "empty.txt"] },
    /^--turn-secret-file takes the TURN server's/,
  );
  refuses(
    { files, args: ["--token-secret-file", "secret.txt"] },
    /^--token-secret-file takes ((?!hunter2).)*$/,
  );
  refuses({ files, args: ["--config", "a.json"] }, /^turnSecretFile in line 1 of a\.json takes a path/);
});
