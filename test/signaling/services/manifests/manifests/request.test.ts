import assert from "node:assert/strict";
import { test } from "node:test";
import { namedUrls } from "#signaling/services/manifests/manifests/request.ts";

const SITE = "https://site.example/";
/** Names as sites have them, and a signature with a plus and an encoded one. */
const URLS = [
  "a+b%20c.jpg",
  "100%25.jpg",
  "images%2Fa.jpg?alt=media",
  "caf%C3%A9.jpg",
  "film.mp4?Expires=1&Signature=a%2Bb+c%3D&Key-Pair-Id=K",
].map((path) => SITE + path);

test("a URL that was encoded once is read as it was, whoever encoded it", () => {
  const byHand = URLS.map((url) => `url=${encodeURIComponent(url)}`).join("&");
  const byParameters = new URLSearchParams(URLS.map((url) => ["url", url])).toString();
  // Python's quote() leaves slashes.
  const withSlashes = byHand.replaceAll("%2F", "/");
  for (const query of [byHand, byParameters, withSlashes]) assert.deepEqual(namedUrls(query), URLS, query);
  assert.deepEqual(namedUrls(`url=${encodeURI(`${SITE}a%2Bb+c.jpg?d=e%20f`)}`), [
    `${SITE}a%2Bb+c.jpg?d=e%20f`,
  ]);
});

test("a URL that was not encoded is taken as it is, with all of its query", () => {
  for (const url of URLS) assert.deepEqual(namedUrls(`url=${url}`), [url]);
  assert.deepEqual(namedUrls(URLS.map((url) => `url=${url}`).join("&")), URLS);
});

test("a URL of which only the ampersands, or the query, were encoded is read as it was meant", () => {
  const url = `${SITE}a.jpg?b=1&c=2`;
  assert.deepEqual(namedUrls(`url=${SITE}a.jpg?b=1%26c=2&url=${SITE}b.jpg`), [url, `${SITE}b.jpg`]);
  assert.deepEqual(namedUrls(`url=${SITE}a.jpg%3Fb%3D1%26c%3D2`), [url]);
});

test("URLs that were copied out of a page's source are all read", () => {
  const urls = [`${SITE}a.jpg?b=1&c=2`, `${SITE}d.jpg`];
  assert.deepEqual(
    namedUrls(
      urls
        .map((url) => `url=${url}`)
        .join("&")
        .replaceAll("&", "&amp;"),
    ),
    urls,
  );
});

test("a query without a `url` names none", () => {
  for (const query of ["", "url", "x=1&y", "URL=a"]) assert.deepEqual(namedUrls(query), [], query);
});
