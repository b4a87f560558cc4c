import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { AwsProfile } from "#signaling/services/manifests/origin/aws-profile.ts";
import { openBucket } from "#signaling/services/manifests/origin/bucket.ts";
import { storeFolder } from "#test/support/signaling/title-stage.ts";

const KEY = "aws_access_key_id = A\naws_secret_access_key = a\n";
const VARIABLES = { AWS_ACCESS_KEY_ID: "V", AWS_SECRET_ACCESS_KEY: "v" };
const OWN = "endpoint_url = https://own.example\n";
const SERVICES = `[services storage]\ns3 =\n  ${OWN}`;

interface Setup {
  readonly config?: string | Buffer;
  readonly credentials?: string | null;
  readonly variables?: Record<string, string>;
}

/** The key's id and the bucket's URL. No request is sent. */
function read(t: TestContext, { config, credentials = `[default]\n${KEY}`, variables }: Setup): string {
  const HOME = storeFolder(t);
  mkdirSync(join(HOME, ".aws"));
  for (const [name, text] of Object.entries({ config, credentials }))
    if (text) writeFileSync(join(HOME, ".aws", name), text);
  const profile = new AwsProfile({ HOME, ...variables });
  return `${profile.key.accessKeyId} ${openBucket({ bucket: "films", path: "" }, profile).url}`;
}

for (const [what, setup] of Object.entries<Setup>({
  "a services section, before the profile's own": {
    config: `[default]\nservices = storage\nendpoint_url = https://all.example\n${SERVICES}`,
  },
  "the profile, where its services are others": {
    config: `[default]\nservices = other\n${OWN}[services other]\nsqs =\n  endpoint_url = https://sqs.example\n`,
  },
  "[profile default]": { config: `[default]\nregion = auto\n[profile default]\n${OWN}` },
  "the credentials file": {
    config: "[default]\nendpoint_url = https://old.example\n",
    credentials: `[default]\n${KEY}${OWN}`,
  },
  "a config file that has the key too": { config: `[default]\n${KEY}${OWN}`, credentials: null },
  "the profile of AWS_DEFAULT_PROFILE": {
    config: `[profile "my store"]\n${OWN}`,
    credentials: `[my store]\n${KEY}`,
    variables: { AWS_DEFAULT_PROFILE: "my store" },
  },
  "a file from Windows, with colons": { config: `\uFEFF[default]\r\n; Ours\r\n${OWN.replace(" =", ":")}` },
  "a path below ~": { config: `[default]\n${OWN}`, variables: { AWS_CONFIG_FILE: "~/.aws/config" } },
}))
  test(`the endpoint is read from ${what}`, (t) => {
    assert.equal(read(t, setup), "A https://own.example/films/");
  });

for (const [what, setup, message] of [
  ["a missing services section", { config: "[default]\nservices = hunter2\n" }, /no \[services NAME\]/],
  [
    "two default profiles",
    { config: `[default]\n${OWN}[profile default]\nendpoint_url = hunter2\n` },
    /both have endpoint_url/,
  ],
  ["an endpoint below s3", { config: `[default]\ns3 =\n  ${OWN}` }, /directly below \[profile default\]/],
  [
    "an endpoint directly in a services section",
    { config: `[default]\nservices = a\n[services a]\n${OWN}` },
    /directly below/,
  ],
  [
    "a heading without the word profile",
    { config: `[store]\n${OWN}`, credentials: `[store]\n${KEY}`, variables: { AWS_PROFILE: "store" } },
    /directly below \[profile store\]/,
  ],
  [
    "a key in the variables beside a profile's endpoint",
    { config: `[default]\n${OWN}`, variables: VARIABLES },
    /Set AWS_ENDPOINT_URL/,
  ],
  [
    "an endpoint that is to be ignored",
    { config: `[default]\n${OWN}ignore_configured_endpoint_urls = true\n` },
    /Remove one/,
  ],
  [
    "a key in the variables beside a mistyped profile",
    { config: `[profile r2]\n${OWN}`, variables: { ...VARIABLES, AWS_PROFILE: "R2" } },
    /No AWS file has the profile R2/,
  ],
  ["a role", { config: "[default]\nrole_arn = hunter2\n" }, /cannot assume/],
  ["two names of profiles", { variables: { AWS_PROFILE: "a", AWS_DEFAULT_PROFILE: "b" } }, /Unset one/],
  [
    "a config file in UTF-16",
    { config: Buffer.from(`\uFEFF[default]\n${OWN}`, "utf16le") },
    /Line 1 of .* UTF-8/,
  ],
  ["a config file that is missing", { variables: { AWS_CONFIG_FILE: "~/none" } }, /names no file/],
  [
    "a config file that cannot be read",
    { variables: { AWS_CONFIG_FILE: "~/.aws" } },
    /cannot be read \(EISDIR\)/,
  ],
] as const satisfies readonly (readonly [string, Setup, RegExp])[])
  test(`${what} is refused, so that no request goes to AWS by mistake`, (t) => {
    assert.throws(
      () => read(t, setup),
      (error: Error & { code: string }) =>
        error.code === "bad-option" && message.test(error.message) && !/hunter2/.test(error.message),
    );
  });

test("a reloaded file renews the key, unless it names another endpoint", (t) => {
  const path = join(storeFolder(t), "credentials");
  const text = (id: string, endpoint: string) => `[default]\n${KEY.replace("= A", `= ${id}`)}${endpoint}`;
  writeFileSync(path, text("A", OWN));
  const profile = new AwsProfile({ AWS_SHARED_CREDENTIALS_FILE: path });
  profile.renew(text("B", OWN));
  for (const endpoint of ["", "endpoint_url = https://other.example\n"])
    assert.throws(() => profile.renew(text("C", endpoint)), /has changed. Restart/);
  assert.equal(profile.key.accessKeyId, "B");
});

test("variables that name the key and the endpoint need no file", (t) => {
  const variables = { ...VARIABLES, AWS_ENDPOINT_URL: "https://own.example", AWS_CONFIG_FILE: "~/.aws" };
  assert.equal(read(t, { variables }), "V https://own.example/films/");
});
