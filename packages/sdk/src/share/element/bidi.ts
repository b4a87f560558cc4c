const RIGHT_TO_LEFT = /[\p{Script=Hebrew}\p{Script=Arabic}\p{Script=Syriac}\p{Script=Thaana}\p{Script=Nko}]/u;

export function hasRightToLeft(text: string): boolean {
  return RIGHT_TO_LEFT.test(text);
}

/** Keeps a size or a name in its own order inside a sentence of the other direction, where "900 kB" would read "kB 900". */
export function isolated(part: string, sentence: string): string {
  return hasRightToLeft(part) === hasRightToLeft(sentence) ? part : `\u2068${part}\u2069`;
}
