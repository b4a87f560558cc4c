import assert from "node:assert/strict";
import { test } from "node:test";
import { CspPolicy, sriHash } from "#sdk/cli/csp-policy.ts";
import { CONNECT_CASES } from "#test/support/cli/csp-cases.ts";

const SELF = new URL("https://localhost/");

test("connect-src matches schemes, hosts, ports and paths as browsers do", () => {
  for (const [sources, url, isAllowed] of CONNECT_CASES) {
    const port = (text: string) => text.replaceAll("PORT", "8080");
    const policy = new CspPolicy(`connect-src ${port(sources)}`, new URL("http://localhost:8080/"));
    assert.equal(
      !policy.blocker({ kind: "connect", url: new URL(port(url)) }),
      isAllowed,
      `${sources} ${url}`,
    );
  }
});

test("a request is judged by the first directive of its fallback list, and a repeated directive is ignored", () => {
  const blocker = (text: string) => new CspPolicy(text, SELF).blocker({ kind: "worker", url: SELF });
  assert.equal(blocker("img-src 'none'"), undefined);
  assert.equal(blocker("default-src 'self'; script-src"), "script-src");
  assert.equal(blocker("script-src 'none'; CHILD-SRC 'SELF'"), undefined);
  assert.equal(blocker("worker-src 'none'; worker-src 'self'"), "worker-src");
});

test("nonces, hashes and 'strict-dynamic' replace the allow list", () => {
  const allows = (sources: string, request: object) =>
    !new CspPolicy(`script-src ${sources}`, SELF).blocker({ kind: "script", url: SELF, ...request });
  const hash = sriHash("sha384", "go()");
  assert.ok(allows("'nonce-a'", { nonce: "a" }) && !allows("'nonce-a'", { nonce: "b" }));
  assert.ok(allows("'strict-dynamic'", {}) && !allows("'self' 'strict-dynamic'", { isInHtml: true }));
  assert.ok(allows(`'${hash}'`, { integrity: hash }) && !allows(`'${hash}'`, {}));
  const inline = { url: undefined, inline: "go()" };
  assert.ok(allows(`'${hash}'`, inline) && allows("'unsafe-inline'", inline));
  assert.ok(!allows("'unsafe-inline' 'nonce-a'", inline));
});
