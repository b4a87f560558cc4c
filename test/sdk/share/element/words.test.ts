import assert from "node:assert/strict";
import { test } from "node:test";
import { RivuletError } from "#sdk/base/errors.ts";
import { unreachable, untrusted } from "#sdk/platform/secure/connection.ts";
import { refusal } from "#sdk/platform/tracker/connection.ts";
import { DEFAULT_TEXTS } from "#sdk/share/element/default-texts.ts";
import { formatFiles, formatPart, formatRate, formatRemaining, ratioOf } from "#sdk/share/element/format.ts";
import { Roster } from "#sdk/share/element/parts/roster.ts";
import { troubleOf } from "#sdk/share/element/parts/trouble-words.ts";
import {
  LOOKING_IS_LONG_MS,
  receiverWords,
  titlePrefix,
} from "#sdk/share/element/receiver/receiver-words.ts";
import { senderWords } from "#sdk/share/element/sender/sender-words.ts";
import { translator } from "#sdk/share/element/texts.ts";
import type { SharePeer, ShareProgress } from "#sdk/share/transfer/share.ts";
import { NOTHING } from "#test/support/share/fake-sharing.ts";

const MB = 1_000_000;
const text = translator();
const after = (lookingMs: number) => ({ lookingMs, hasPassword: false });

function progress(change: Partial<ShareProgress>): ShareProgress {
  return { ...NOTHING, state: "receiving", totalBytes: 30 * MB, doneBytes: 12 * MB, ...change };
}

function peer(id: string, complete: number, change: Partial<SharePeer> = {}): SharePeer {
  return {
    id,
    complete,
    downloadedBytes: 0,
    uploadedBytes: 0,
    downloadBytesPerSecond: 0,
    uploadBytesPerSecond: 0,
    ...change,
  };
}

test("rates and what remains are told roughly, and never as done before they are", () => {
  assert.equal(formatRate(1_240_000), "1.24\u00a0MB/s");
  const texts = [400, 9_100, 31_000, 95_000, 3_700_000, 90_000_000].map((ms) => formatRemaining(text, ms));
  assert.deepEqual(texts, [
    "1 s left",
    "10 s left",
    "35 s left",
    "about 2 min left",
    "about 1 h 2 min left",
    "more than a day left",
  ]);
  assert.deepEqual([ratioOf(0, 0), ratioOf(1, 2)], [1, 0.5]);
});

test("a receiver is told after eight seconds that nobody is there", () => {
  const at = (ms: number): string =>
    receiverWords(text, progress({ state: "looking", totalBytes: 0 }), after(ms)).detail;
  assert.equal(at(LOOKING_IS_LONG_MS - 1), "The files come straight from their browser.");
  assert.equal(
    at(LOOKING_IS_LONG_MS),
    "No one who has these files is online. Ask the sender to keep their page open.",
  );
});

test("a receiver is told how far it got, and what it waits for", () => {
  const detail = (change: Partial<ShareProgress>): string =>
    receiverWords(text, progress(change), after(0)).detail;
  assert.equal(
    detail({ bytesPerSecond: 1.2 * MB, remainingMs: 15_000 }),
    "12.0\u00a0MB\u00a0of\u00a030.0\u00a0MB · 1.20\u00a0MB/s · 15\u00a0s\u00a0left",
  );
  assert.equal(
    detail({ state: "waiting", missingBytes: 12 * MB, peers: [peer("a", 0.6)] }),
    "12.0 MB of 30.0 MB are missing, and no one who is connected has them.",
  );
  assert.match(detail({ state: "waiting", missingBytes: 12 * MB }), /^The sender is no longer connected/);
  assert.equal(detail({ state: "seeding" }), "Keep the page open to share the files with others.");
});

test("screen reader text has no numbers that keep changing", () => {
  for (const state of [
    "looking",
    "checking",
    "receiving",
    "waiting",
    "hashing",
    "seeding",
    "stopped",
  ] as const) {
    const some = { state, bytesPerSecond: 5 * MB, missingBytes: 3 * MB, uploadedBytes: 7 * MB };
    assert.doesNotMatch(receiverWords(text, progress(some), after(0)).spoken, /MB|%/);
    assert.doesNotMatch(senderWords(text, progress(some)).spoken, /MB|%/);
  }
});

test("a sender is told who gets it, and when everybody has it", () => {
  const title = (peers: readonly SharePeer[], uploadedBytes = 0): string =>
    senderWords(text, progress({ state: "seeding", peers, uploadedBytes })).title;
  assert.equal(title([]), "Ready: send the link");
  assert.equal(title([], MB), "No one is connected now");
  assert.equal(title([peer("a", 0.5)]), "Sending to 1 person");
  assert.equal(title([peer("a", 0.5), peer("b", 0.1), peer("c", 1), peer("d", 0)]), "Sending to 2 people");
  assert.equal(title([peer("a", 0)]), "Waiting for the receiver to start");
  assert.equal(title([peer("a", 1)]), "They have everything");
});

test("while the server is down, nobody is told that the link works or that the sender is offline", () => {
  const down = (state: ShareProgress["state"]) => progress({ state, tracker: "down" });
  assert.equal(senderWords(text, down("seeding")).title, "Waiting for the server");
  assert.doesNotMatch(senderWords(text, down("hashing")).detail, /works/);
  assert.match(
    receiverWords(text, down("looking"), after(LOOKING_IS_LONG_MS)).detail,
    /connected to the server/,
  );
});

test("a size or a name keeps its order in a sentence of the other direction", () => {
  const hebrew = translator({ "common.part": "{done} מתוך {size}", "files.count": "{count} קבצים" }, "he");
  assert.equal(formatPart(hebrew, 5, 900), "\u20685 B\u2069 מתוך \u2068900 B\u2069");
  assert.equal(formatFiles(hebrew, 3, 900), "3 קבצים · \u2068900 B\u2069");
  assert.equal(text("offer.title", { name: "דוח.pdf" }), "Receive \u2068דוח.pdf\u2069?");
  assert.equal(formatFiles(text, 3, 900), "3 files · 900 B");
});

test("the tab says how far it got, but only while files are missing", () => {
  assert.equal(titlePrefix(progress({ doneBytes: 29.99 * MB })), "99% · ");
  assert.equal(titlePrefix(progress({ state: "seeding", doneBytes: 30 * MB })), "");
  assert.equal(titlePrefix(progress({ state: "looking", totalBytes: 0 })), "");
});

test("a receiver calls whoever only sends to it a source", () => {
  const peers = [
    peer("hashing", 0.4, { downloadedBytes: MB }),
    peer("swapping", 0.5, { downloadedBytes: MB, uploadedBytes: MB }),
    peer("seeding", 1),
  ];
  const names = new Roster(text, "receiver").lines(peers).map(({ name }) => name);
  assert.deepEqual(names, ["Source", "Receiver 1", "Source 2"]);
});

test("people keep their number when others leave, and those who left are remembered", () => {
  const roster = new Roster(text, "sender");
  roster.lines([peer("a", 1), peer("b", 0.2), peer("c", 0)]);
  const [line] = roster.lines([peer("b", 0.43, { uploadBytesPerSecond: 1_240_000 })]);
  assert.deepEqual(
    [line?.name, line?.detail],
    ["Receiver 2", "has\u00a043% · receiving\u00a01.24\u00a0MB/s"],
  );
  assert.deepEqual(roster.left, { finished: 1, unfinished: 1 });
  roster.lines([peer("a", 1), peer("b", 0.5)]);
  assert.deepEqual(roster.left, { finished: 0, unfinished: 1 });
  const [back] = roster.lines([peer("c again", 1, { uploadBytesPerSecond: MB })]);
  assert.deepEqual([back?.detail, roster.left], ["has\u00a0everything", { finished: 1, unfinished: 0 }]);
});

test("each failure that a person can do something about has words of its own, and its message on the console", (t) => {
  const warn = t.mock.method(console, "warn", () => undefined);
  const codes = [
    "bad-link",
    "unsupported-browser",
    "insecure-context",
    "storage-full",
    "storage-unavailable",
    "share-open-elsewhere",
    "peer-untrusted",
    "password-wrong",
    "file-changed",
    "files-missing",
    "file-unreadable",
    "file-unwritable",
    "worker-unavailable",
    "share-malformed",
    "connection-failed",
    "signaling-refused",
    "bad-option",
  ] as const;
  const titles = codes.map((code) => troubleOf(text, new RivuletError(code, "As it is.")).title);
  assert.deepEqual(warn.mock.calls[0]?.arguments, ["[rivulet] As it is."]);
  assert.equal(new Set(titles).size, codes.length);
  assert.ok(!titles.includes("Something went wrong"));
  assert.equal(troubleOf(text, "odd").title, "Something went wrong");
  assert.equal(
    troubleOf(text, new RivuletError("constructor" as never, "odd")).title,
    "Something went wrong",
  );
});

test("a peer or a server of another protocol version is named as such, with the advice to update", (t) => {
  t.mock.method(console, "warn", () => undefined);
  for (const error of [untrusted("version"), refusal({ type: "error", code: "version", message: "No." })]) {
    const trouble = troubleOf(text, error);
    assert.match(trouble.title, /version/);
    assert.match(trouble.text, /update/);
    assert.match(error.message, /Update/);
  }
});

test("a blocked receiver is told to try another network, and no text has an engineer's terms", (t) => {
  t.mock.method(console, "warn", () => undefined);
  assert.match(troubleOf(text, unreachable()).text, /Try another network/);
  const full = new RivuletError("storage-full", "Piece 188 could not be written.");
  assert.equal(troubleOf(text, full).text, "A part of a file could not be written.");
  assert.doesNotMatch(
    JSON.stringify(Object.values(DEFAULT_TEXTS)),
    /signaling|\bpeer|WebRTC|OPFS|TURN|NAT|piece/,
  );
});
