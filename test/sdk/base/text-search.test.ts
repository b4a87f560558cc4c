import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { test } from "node:test";
import { fold, hasWords, wordsOf } from "#sdk/base/text-search.ts";
import { fullTest } from "#test/support/full.ts";

const { compare } = new Intl.Collator("en", { sensitivity: "base" });
const finds = (query: string, name: string): boolean => hasWords(fold(name), wordsOf(query));
const pairs = (list: string): [string, string][] =>
  list
    .trim()
    .split(/\s+/)
    .map((pair) => pair.split("=") as [string, string]);

const EQUAL = pairs(`
  Tromsø=tromso Straße=STRASSE GROẞ=gross Łódź=lodz Đakovo=dakovo Ægir=aegir Œuvre=oeuvre Ħamrun=hamrun Garður=gardur
  İstanbul=istanbul Việt=viet Zu\u0308rich=ZÜRICH col·legi=collegi ĳs=IJS ﬁlm=film ΟΔΟΣ=οδοσ οδός=οδοσ ᾠδή=ωδη
  Ёлка=елка ґанок=ГАНОК ԵՐԵՎԱՆ=երեվան カメラ=かめら ｶﾒﾗ=カメラ ガイド=かいと キャット=きやつと ＡＢＣ１=abc1 ⼭=山
  한글=\u1112\u1161\u11ab\u1100\u1173\u11af مُحَمَّد=محمد كتـــاب=كتاب שָׁלוֹם=שלומ ייִדיש=ײדיש ज़रा=जरा हँस=हस ไม้=ไม
  ٢٠٢٤=2024 २०२४=2024 ۱۲=١٢ x²=x2 ❤️=❤ 👨‍👩‍👧=👨👩👧 l’été=l'ete “a”="a" soft\u00adhyphen=softhyphen
`);
const DIFFERENT = pairs(`
  þ=t ə=e ŋ=n α=a а=a і=и か=き 山=川 한=할 ب=ت कि=का कम=क्म กา=กิ 1=2 😀=😁 a-b=a_b a.b=ab ?=!
`);

test("what the collator calls equal is found, in both directions and inside a longer name", () => {
  for (const [a, b] of EQUAL) {
    assert.equal(compare(a, b), 0, `${a} ${b}`);
    assert.ok(finds(a, `x${b}y.txt`) && finds(b, `x${a}y.txt`), `${a} ${b}`);
  }
  assert.ok(finds("ΟΔΟΣ", "ΟΔΟΣΤΡΩΜΑ"));
});

test("other letters, vowel signs, digits, emoji and punctuation stay different", () => {
  for (const [a, b] of DIFFERENT) {
    assert.notEqual(compare(a, b), 0, `${a} ${b}`);
    assert.ok(!finds(a, b) && !finds(b, a), `${a} ${b}`);
  }
});

test("every character up to the ideographs, and every digit, folds with exactly those that collate like it", () => {
  const characters = Array.from({ length: 0x20000 }, (_, code) => String.fromCodePoint(code))
    .filter((each) => (each < "\u3200" || /\p{Nd}/u.test(each)) && each === each.normalize("NFKD"))
    .sort(compare);
  const seen = new Map<string, string>();
  for (const [index, character] of characters.entries()) {
    const before = characters[index - 1] ?? "";
    const key = fold(character);
    if (compare(before, character) === 0) assert.equal(key, fold(before), `${before} ${character}`);
    if (character !== "ı") assert.equal(compare(seen.get(key) ?? character, character), 0, character);
    if (!seen.has(key)) seen.set(key, character);
  }
});

test("a base letter finds its decomposable forms, and Turkish words are found in capitals", () => {
  for (const [query, name] of pairs("андреи=Андрей 하=한글 احمد=أحمد KIRMIZI=kırmızı ırmak=IRMAK tm=™"))
    assert.ok(finds(query, name), query);
});

test("a query is split at any space, and its words are no patterns", () => {
  assert.deepEqual(wordsOf(" A\tb\u00a0c\u3000d\n\u0301 "), ["a", "b", "c", "d"]);
  assert.ok(finds("2024 alps", "Alps_2024.jpg"));
  for (const query of ["alps andes", ".*", "\ud800"]) assert.ok(!finds(query, "Alps_2024.jpg"), query);
});

fullTest("the device's locale changes nothing", () => {
  const words = ["Århus", "Tromsø", "IĞDIR", "Müller", "chata", "Łódź"];
  const source = new URL("../../../packages/sdk/src/base/text-search.ts", import.meta.url);
  const script = `import { fold } from ${JSON.stringify(source)};
    console.log(new Intl.Collator().resolvedOptions().locale, ${JSON.stringify(words)}.map(fold).join())`;
  for (const locale of ["da", "tr"]) {
    const printed = execFileSync(process.execPath, ["--input-type=module", "-e", script], {
      env: { ...process.env, LC_ALL: locale },
      encoding: "utf8",
    });
    assert.equal(printed, `${locale} arhus,tromso,igdir,muller,chata,lodz\n`);
  }
});
