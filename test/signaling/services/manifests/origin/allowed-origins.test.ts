import assert from "node:assert/strict";
import { test } from "node:test";
import { ServiceOffer } from "#sdk/client/media/service-offer.ts";
import { signalingOptions } from "#signaling/config/assemble.ts";
import { AllowedOrigins } from "#signaling/services/manifests/origin/allowed-origins.ts";
import { stage } from "#test/support/signaling/manifest-stage.ts";

const PATTERN = "https://*.video.example";

test("a wildcard allows the subdomains of its domain, on the server and in the page", () => {
  const allowed = ["https://a.video.example", "https://a.b.video.example"];
  const refused = [
    "https://video.example",
    "https://othervideo.example",
    "https://a.video.example.evil.example",
    "https://a.video.example:8443",
    "http://a.video.example",
  ];
  const [origins, offer] = [new AllowedOrigins([PATTERN]), new ServiceOffer()];
  offer.welcomed({ origins: [PATTERN], ignoreQuery: [], ignorePath: [] });
  const all = [...allowed, ...refused];
  assert.deepEqual(
    all.filter((one) => origins.read(`${one}/a.video.example`).type === "allowed"),
    allowed,
  );
  assert.deepEqual(
    all.filter((one) => offer.for(`${one}/0.ts`)),
    allowed,
  );
  assert.deepEqual(new Set(allowed.map((one) => origins.sourceOf(new URL(one)))), new Set([PATTERN]));
});

test("any other wildcard is refused at the start", () => {
  assert.deepEqual(signalingOptions({ origins: ["HTTPS://*.Video.example/"] }).origins, [PATTERN]);
  for (const host of ["*", "*.example", "cdn*.video.example", "a.*.example", "*.*.example"])
    assert.throws(
      () => signalingOptions({ origins: [`https://${host}`] }),
      /origins.*https:\/\/\*\.video\.example/,
      host,
    );
});

test("a host below a wildcard must have a public address", async (t) => {
  const { failure } = await stage(t, {
    alsoAllowed: [PATTERN],
    options: { manifestAllowPrivate: false },
    resolve: async () => [{ address: "127.0.0.1", family: 4 }],
  });
  assert.equal(await failure("https://internal.video.example/0.ts"), "403 address-not-allowed");
});
