import assert from "node:assert/strict";
import { createHash, createHmac } from "node:crypto";
import { mkdirSync, writeFileSync } from "node:fs";
import type { IncomingMessage } from "node:http";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import { AwsProfile } from "#signaling/services/manifests/origin/aws-profile.ts";
import { openBucket } from "#signaling/services/manifests/origin/bucket.ts";
import { serve } from "#test/support/signaling/manifest-stage.ts";
import { httpUrl, runningServer } from "#test/support/signaling/running-server.ts";
import { cdn, hashOf, storeFolder, titleStage } from "#test/support/signaling/title-stage.ts";
import { waitFor } from "#test/support/wait-for.ts";

const KEYS = {
  AWS_ACCESS_KEY_ID: "AKIDTEST",
  AWS_SECRET_ACCESS_KEY: "secret/of+the-bucket",
  AWS_SESSION_TOKEN: "session",
};
const bytesOf = (path: string) => `\0bytes of ${decodeURIComponent(path.replace(/.*\//, ""))}`;

/** Checks Signature Version 4 independently of the library, for a request without a query. */
function isSigned({ url = "", headers }: IncomingMessage): boolean {
  const [, scope = "", names = "", signature] =
    /^AWS4-HMAC-SHA256 Credential=AKIDTEST\/(\S+), SignedHeaders=(\S+), Signature=(\w+)$/.exec(
      headers.authorization ?? "",
    ) ?? [];
  const lines = names.split(";").map((name) => `${name}:${headers[name]}\n`);
  const request = ["GET", url, "", lines.join(""), names, headers["x-amz-content-sha256"]].join("\n");
  const text = [
    "AWS4-HMAC-SHA256",
    headers["x-amz-date"],
    scope,
    createHash("sha256").update(request).digest("hex"),
  ];
  let key: Buffer | string = `AWS4${KEYS.AWS_SECRET_ACCESS_KEY}`;
  for (const part of [...scope.split("/"), text.join("\n")])
    key = createHmac("sha256", key).update(part).digest();
  return key.toString("hex") === signature && headers["x-amz-security-token"] === KEYS.AWS_SESSION_TOKEN;
}

/** For the test's duration, in place of all others. */
function setVariables(t: TestContext, variables: Record<string, string>): void {
  const { env } = process;
  process.env = variables;
  t.after(() => {
    process.env = env;
  });
}

/** A bucket below a path, with Google's header, and a CDN that wants a token. `errors`: status and code by file name. */
async function storage(t: TestContext) {
  const reads: string[] = [];
  const errors = new Map<string, readonly [status: number, code: string]>();
  const bucket = await serve(t, (request, response) => {
    reads.push(request.url ?? "");
    const [status, code] = isSigned(request)
      ? (errors.get(request.url?.replace(/.*\//, "") ?? "") ?? [])
      : [403, "SignatureDoesNotMatch"];
    if (status)
      response.writeHead(status).end(`<Error><Code>${code}</Code>${request.headers.authorization}</Error>`);
    else response.setHeader("cache-control", "private, max-age=0").end(bytesOf(request.url ?? ""));
  });
  const origin = await cdn(t, ({ pathname, searchParams }) =>
    searchParams.has("token") ? bytesOf(pathname) : 403,
  );
  return {
    endpoint: `${bucket}/s3`,
    originMap: [`${origin.url}/video/=s3://films/hd`],
    origin,
    reads,
    errors,
  };
}

async function stage(t: TestContext, variables: Record<string, string> = {}) {
  const { endpoint, originMap, ...rest } = await storage(t);
  setVariables(t, { ...KEYS, AWS_ENDPOINT_URL: endpoint, ...variables });
  return { ...(await titleStage(t, [], { originMap, manifestAllowPrivate: false })), ...rest };
}

/** A home folder with these files in `.aws`. */
function homeWith(t: TestContext, files: Record<string, string>): string {
  const home = storeFolder(t);
  mkdirSync(join(home, ".aws"));
  for (const [name, text] of Object.entries(files)) writeFileSync(join(home, ".aws", name), text);
  return home;
}

test("a bucket is read with signed requests, for the viewers whom the CDN serves", async (t) => {
  const { post, origin, reads } = await stage(t);
  const url = "/video/a%20b+c.ts?token=1&versionId=7";
  assert.deepEqual(await post([url]), { [url]: hashOf(bytesOf("a b+c.ts")) });
  assert.equal(await post(["/video/1.ts"]), "502 origin-failed");
  assert.deepEqual([reads, origin.downloads()], [["/s3/films/hd/a%20b%2Bc.ts"], []]);
});

test("a wrong key is reported, and appears in no message", async (t) => {
  const { get, origin, warnings } = await stage(t, { AWS_SECRET_ACCESS_KEY: "wrong-secret" });
  const { body } = await get("/manifest", { url: `${origin.url}/video/0.ts?token=1` });
  const said = [Buffer.from(body).toString(), ...warnings].join();
  assert.match(said, /HTTP 403 SignatureDoesNotMatch.*secret key/);
  assert.doesNotMatch(said, /AKIDTEST|wrong-secret|session/);
});

test("the variables of the AWS command line say where a bucket is", () => {
  const urlOf = (bucket: string, variables = {}) =>
    openBucket({ bucket, path: "a b/" }, new AwsProfile({ ...KEYS, ...variables })).url;
  assert.deepEqual(
    [
      urlOf("films"),
      urlOf("films.example", { AWS_DEFAULT_REGION: "eu-west-1" }),
      urlOf("films", {
        AWS_ENDPOINT_URL: "https://all.example",
        AWS_ENDPOINT_URL_S3: "http://s3.example:8333/\n",
      }),
    ],
    [
      "https://films.s3.us-east-1.amazonaws.com/a%20b/",
      "https://s3.eu-west-1.amazonaws.com/films.example/a%20b/",
      "http://s3.example:8333/films/a%20b/",
    ],
  );
  for (const [name, value] of [
    ["AWS_SECRET_ACCESS_KEY", ""],
    ["AWS_ACCESS_KEY_ID", "two hunter2"],
    ["AWS_REGION", "hunter2.example/"],
    ["AWS_ENDPOINT_URL", "https://me:hunter2@s3.example"],
  ] as const)
    assert.throws(
      () => urlOf("films", { [name]: value }),
      ({ code, message }: Error & { code: string }) =>
        code === "bad-option" && message.includes(name) && !message.includes("hunter2"),
    );
});

test("each error of a bucket is logged with its own advice, and an unknown code is not quoted", async (t) => {
  const { post, errors, warnings } = await stage(t);
  for (const [status, code, advice] of [
    [403, "AccessDenied", /s3:GetObject/],
    [404, "NoSuchBucket", /bucket's name/],
    [400, "ExpiredToken", /renew it/],
    [301, "PermanentRedirect", /AWS_REGION/],
    [403, "PathStyleDomainForbidden", /addressing_style virtual/],
    [503, "SlowDown", /overloaded/],
    [403, "AKIDTEST", /\(HTTP 403\)\. Check the path/],
  ] as const) {
    const name = `${errors.size}.ts`;
    errors.set(name, [status, code]);
    const failure = await post([`/video/${name}?token=1`]);
    assert.equal(failure, status === 503 ? "502 origin-failed" : "502 origin-map-mismatch");
    assert.match(warnings.splice(0).join(), advice);
  }
});

test("a live segment that the bucket forbids is waited for, and the key is blamed only if it has read none", async (t) => {
  const { post, errors, warnings, clock, reads } = await stage(t);
  const ask = async (name: string, meanwhile: () => void) => {
    errors.set(name, [403, "AccessDenied"]);
    const asked = post([`/video/${name}?token=1`], { live: true, playlist: "/video/" });
    await waitFor(() => reads.at(-1)?.endsWith(name) && clock.nextInMs <= 50);
    meanwhile();
    clock.pass(1500);
    return asked;
  };
  assert.equal(await ask("0.ts", () => undefined), "502 origin-map-mismatch");
  assert.match(warnings.splice(0).join(), /s3:GetObject/);
  assert.deepEqual(Object.values(await ask("1.ts", () => errors.clear())), [hashOf(bytesOf("1.ts"))]);
  assert.deepEqual([await ask("2.ts", () => undefined), warnings], [{}, []]);
});

test("a key that is renewed in the shared credentials file applies without a restart, and survives a broken file", async (t) => {
  const { endpoint, originMap, origin } = await storage(t);
  const file = join(storeFolder(t), "credentials");
  const write = (token: string) =>
    writeFileSync(
      file,
      Object.entries({ ...KEYS, AWS_SESSION_TOKEN: token }).reduce(
        (text, [name, value]) => `${text}${name.toLowerCase()} = ${value}\n`,
        "[default]\n",
      ),
    );
  write("expired");
  setVariables(t, { AWS_SHARED_CREDENTIALS_FILE: file, AWS_ENDPOINT_URL: endpoint });
  const server = await runningServer(t, { originMap });
  const statusOf = async (name: string) =>
    (await fetch(httpUrl(server, `/manifest?url=${origin.url}/video/${name}%3Ftoken=1`))).status;
  assert.equal(await statusOf("0.ts"), 502);
  write(KEYS.AWS_SESSION_TOKEN);
  assert.deepEqual([await server.reloadCredentials(), await statusOf("1.ts")], [true, 200]);
  writeFileSync(file, "[default]\n");
  assert.deepEqual([await server.reloadCredentials(), await statusOf("2.ts")], [false, 200]);
});

test("a profile has the key, the region, the endpoint and the addressing style, and variables come first", (t) => {
  const HOME = homeWith(t, {
    credentials:
      "[default]\naws_access_key_id=A\naws_secret_access_key=a\n# Other\n[oss]\r\naws_access_key_id = B\r\naws_secret_access_key = b=\r\n",
    config: `[default]\nregion = eu-west-1\n[profile odd]\ns3 =\n  addressing_style = hunter2
[profile oss]\ns3 =\n  addressing_style = virtual\nendpoint_url = https://oss.example/s3\n`,
  });
  const seen = (variables: Record<string, string>) => {
    const profile = new AwsProfile({ HOME, ...variables });
    return `${profile.key.secretAccessKey} ${openBucket({ bucket: "films", path: "" }, profile).url}`;
  };
  assert.deepEqual([{}, { AWS_PROFILE: "oss" }, { AWS_REGION: "auto" }, KEYS].map(seen), [
    "a https://films.s3.eu-west-1.amazonaws.com/",
    "b= https://films.oss.example/s3/",
    "a https://films.s3.auto.amazonaws.com/",
    `${KEYS.AWS_SECRET_ACCESS_KEY} https://films.s3.us-east-1.amazonaws.com/`,
  ]);
  for (const [variables, message] of [
    [{ AWS_PROFILE: "other" }, /into \[other\] of/],
    [{ AWS_SHARED_CREDENTIALS_FILE: join(HOME, "none") }, /a readable file/],
    [{ ...KEYS, AWS_PROFILE: "odd" }, /must be auto, path or virtual\.$/],
    [{ AWS_PROFILE: "oss", AWS_ENDPOINT_URL: "http://[::1]:8333" }, /needs a host name/],
  ] as const)
    assert.throws(() => seen(variables), { code: "bad-option", message });
});

test("a bucket that is mapped to itself is read by the viewers' presigned URLs, once and for free", async (t) => {
  const signed = (path: string, viewer: string) =>
    `${path}?X-Amz-Date=${viewer}&X-Amz-Signature=${hashOf(path + viewer)}`;
  const bucket = await cdn(t, ({ pathname, search, searchParams }) =>
    pathname + search === signed(pathname, searchParams.get("X-Amz-Date") ?? "") ? bytesOf(pathname) : 403,
  );
  const { post, service } = await titleStage(t, [], {
    originMap: [`${bucket.url}/films/=${bucket.url}/films/`],
  });
  for (const viewer of ["ann", "bob"]) {
    const listed = await post([signed("/films/0.ts", viewer)], { viewer });
    assert.deepEqual(Object.values(listed), [hashOf(bytesOf("0.ts"))]);
  }
  for (const query of ["", "?X-Amz-Signature=forged"])
    assert.equal(await post([`/films/0.ts${query}`]), "502 origin-failed");
  assert.deepEqual([bucket.downloads(), service.status().service.fetchedBytes], [["/films/0.ts"], 0]);
});
