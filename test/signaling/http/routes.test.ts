import assert from "node:assert/strict";
import { test } from "node:test";
import { bodyOf, rawResponse, responseHeaders } from "#signaling/http/routes.ts";

test("a response for a bare socket is whole HTTP and closes the connection", () => {
  const [head = "", body] = rawResponse({ status: 429, body: { code: "é" } }).split("\r\n\r\n");
  assert.match(head, /^HTTP\/1\.1 429 Too Many Requests\r\n/);
  assert.match(head, /content-length: 13\r\n/);
  assert.match(head, /connection: close/);
  assert.equal(body, '{"code":"é"}');
});

test("text and bytes are sent as they are, with their own content type and their length in bytes", () => {
  const headers = { "content-type": "text/plain" };
  const text = { status: 200, body: "é", headers };
  assert.deepEqual([bodyOf(text), responseHeaders(text)["content-length"]], ["é", "2"]);
  const bytes = { status: 200, body: Uint8Array.of(1, 2, 3), headers };
  assert.deepEqual([bodyOf(bytes), responseHeaders(bytes)["content-length"]], [bytes.body, "3"]);
  assert.equal(responseHeaders(bytes)["content-type"], "text/plain");
});
