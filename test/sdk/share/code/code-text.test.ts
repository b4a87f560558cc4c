import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { test } from "node:test";
import { randomWords, readShareCode, resemblesCode } from "#sdk/share/code/code-text.ts";
import { codeWords } from "#sdk/share/code/words.ts";

const words = codeWords();

test("the word list stays as it is, because receivers refuse other words", () => {
  assert.equal(new Set(words).size, 1024);
  assert.equal(
    createHash("sha256").update(words.join(" ")).digest("hex"),
    "2e0d379a9751a8cedd12afee5dfbab92a92bb390d25ff32136318eb8363910b4",
  );
});

test("one typo never makes another word of the list, and no word starts another", () => {
  const known = new Set(words);
  const clashes = words.flatMap((word) =>
    [...word].flatMap((letter, at) => {
      const [before, after] = [word.slice(0, at), word.slice(at + 1)];
      const changed = Array.from("abcdefghijklmnopqrstuvwxyz", (other) => before + other + after);
      const swapped = before + after.slice(0, 1) + letter + after.slice(1);
      return [before, before + after, swapped, ...changed].filter((typo) => typo !== word && known.has(typo));
    }),
  );
  assert.deepEqual(clashes, []);
});

test("each word is drawn by equally many random values, in either place", () => {
  const drawn = Array.from({ length: 2048 }, (_, value) =>
    randomWords(() => new Uint8Array(Uint16Array.of(value, 65_535 - value).buffer)),
  );
  for (const place of [0, 1])
    assert.deepEqual(drawn.map((pair) => pair[place]).sort(), [...words, ...words].sort());
});

test("case, blanks and punctuation do not matter", () => {
  const typed = [
    "412-amber-tiger",
    "  412 Amber  TIGER\n",
    "“412 – amber – tiger.”",
    "412ambertiger",
    "0412, amber_ti ger",
    "４１２\u00a0ámber\u200b ti\u00adger",
  ];
  for (const text of typed) assert.equal(readShareCode(text), "412-amber-tiger", text);
});

test("a word that is not in the list is named with the nearest one", () => {
  const hints = {
    "412 amber tigre": '"tigre" is not a code word. Did you mean "tiger"?',
    "Code: 412-ambr-tiger, see you at 5": '"ambr" is not a code word. Did you mean "amber"?',
    "412 ambr tiger": '"ambr" is not a code word. Did you mean "amber"?',
    "412 amber tigers": '"tigers" is not a code word. Did you mean "tiger"?',
    "412 qqqqqq tiger": '"qqqqqq" is not a code word. Ask the sender to spell it.',
  };
  for (const [text, message] of Object.entries(hints))
    assert.throws(() => readShareCode(text), { code: "bad-code", message });
});

test("anything but a number and two words is refused with an example", () => {
  const wrong = [
    "",
    "412",
    "412 amber",
    "amber tiger",
    "0 amber tiger",
    "four hundred and two amber tiger",
    "rivulet get 412-amber --signal wss://signal.example",
    "412 amber tiger zebra",
  ];
  for (const text of [...wrong, `${"9".repeat(12)} amber tiger`, "1 ".repeat(9999), undefined as never])
    assert.throws(() => readShareCode(text), { code: "bad-code", message: /such as 412-amber-tiger/ });
});

test("a damaged code is told from a damaged link", () => {
  for (const text of ["412", "412 ambr tigr", "amber-tiger"]) assert.ok(resemblesCode(text), text);
  for (const text of ["", "EAbCd12", "10.0.0.1/share#EAb", "https://tiger.example/"])
    assert.ok(!resemblesCode(text), text);
});

test("a dictated number is understood in any grouping and script", () => {
  const scripts = ["arab", "arabext", "deva", "thai", "adlm"].map((name) =>
    (412).toLocaleString(`en-u-nu-${name}`),
  );
  for (const number of [
    "4 1 2",
    "4-1-2",
    "4 12",
    "4, 1, 2,",
    "4/1/2",
    "Four one two,",
    "412 dash",
    ...scripts,
  ])
    assert.equal(readShareCode(`${number} amber tiger`), "412-amber-tiger", number);
});

test("the one code in a pasted message is found", () => {
  const pasted = [
    "Code: 412-amber-tiger",
    "npx rivulet get 412-amber-tiger --signal 'ws://[::1]:8080/'",
    "rivulet get 412-amber-tiger —signal wss://signal.example",
    "Ann 12:30 412 amber tiger, thanks",
    "try #2, 412-amber-tiger",
    "https://share.example/2 412 amber tiger",
    "Code: 412-amber-tiger\nIt works once, within 10 minutes. The receiver runs:\n  rivulet get 412-amber-tiger",
  ];
  for (const text of pasted) {
    assert.equal(readShareCode(text), "412-amber-tiger", text);
    assert.ok(resemblesCode(text), text);
  }
  assert.throws(() => readShareCode("412-amber-tiger or 7-zebra-acid"), {
    code: "bad-code",
    message: /several codes/,
  });
});
