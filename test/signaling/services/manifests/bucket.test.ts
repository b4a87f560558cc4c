import assert from "node:assert/strict";
import { createHash, createHmac } from "node:crypto";
import type { IncomingMessage } from "node:http";
import { type TestContext, test } from "node:test";
import { openBucket } from "#signaling/services/manifests/bucket.ts";
import { serve } from "#test/support/signaling/manifest-stage.ts";
import { cdn, hashOf, titleStage } from "#test/support/signaling/title-stage.ts";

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

async function stage(t: TestContext, variables: Record<string, string> = {}) {
  const reads: string[] = [];
  const bucket = await serve(t, (request, response) => {
    reads.push(request.url ?? "");
    if (isSigned(request)) response.end(bytesOf(request.url ?? ""));
    else response.writeHead(403).end(`<Error>${request.headers.authorization}</Error>`);
  });
  const origin = await cdn(t, ({ pathname, searchParams }) =>
    searchParams.has("token") ? bytesOf(pathname) : 403,
  );
  const { env } = process;
  process.env = { ...KEYS, AWS_ENDPOINT_URL: bucket, ...variables };
  const opening = titleStage(t, [], {
    originMap: [`${origin.url}/video/=s3://films/hd`],
    manifestAllowPrivate: false,
  });
  process.env = env;
  return { ...(await opening), origin, reads };
}

test("a bucket is read with signed requests, for the viewers whom the CDN serves", async (t) => {
  const { post, origin, reads } = await stage(t);
  const url = "/video/a%20b+c.ts?token=1&versionId=7";
  assert.deepEqual(await post([url]), { [url]: hashOf(bytesOf("a b+c.ts")) });
  assert.equal(await post(["/video/1.ts"]), "502 origin-failed");
  assert.deepEqual([reads, origin.downloads()], [["/films/hd/a%20b%2Bc.ts"], []]);
});

test("a wrong key is reported, and appears in no message", async (t) => {
  const { get, origin, warnings } = await stage(t, { AWS_SECRET_ACCESS_KEY: "wrong-secret" });
  const { body } = await get("/manifest", { url: `${origin.url}/video/0.ts?token=1` });
  const said = [Buffer.from(body).toString(), ...warnings].join();
  assert.match(said, /HTTP 403.*s3:GetObject/);
  assert.doesNotMatch(said, /AKIDTEST|wrong-secret|session/);
});

test("the variables of the AWS command line say where a bucket is", () => {
  const urlOf = (bucket: string, variables = {}) =>
    openBucket({ bucket, path: "a b/" }, { ...KEYS, ...variables }).url;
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
