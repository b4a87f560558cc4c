import { attempt } from "../../base/attempt.ts";
import { hasOwn } from "../../base/compat.ts";
import { nearestName } from "../../base/names.ts";
import { badOption } from "../../platform/option-rules.ts";
import { isolated } from "./bidi.ts";
import { DEFAULT_TEXTS, type ShareText, type TextKey } from "./default-texts.ts";

/** Replacements for the element's texts, by key. */
export type ShareTexts = { readonly [Key in TextKey]?: ShareText };

type Values = Readonly<Record<string, string | number>>;

/** Returns the text of a key, with the values in its placeholders. `count` also selects the plural form. */
export type Translate = (key: TextKey, values?: Values) => string;

/** `language` is that of the replacements. Texts without one stay English, with English plurals and numbers. */
export function translator(replaced: ShareTexts = {}, language = "en"): Translate {
  const english = localeOf("en");
  const own = attempt(() => localeOf(language)) ?? english;
  return (key, values = {}) => {
    const text: ShareText = replaced[key] ?? DEFAULT_TEXTS[key];
    const { plurals, numbers } = replaced[key] === undefined ? english : own;
    const form = typeof text === "string" ? text : (text[plurals.select(Number(values.count))] ?? text.other);
    return form.replace(/\{(\w+)\}/g, (placeholder, name: string) => {
      const value = hasOwn(values, name) ? values[name] : undefined;
      if (value === undefined) return placeholder;
      return typeof value === "number" ? numbers.format(value) : isolated(value, form);
    });
  };
}

function localeOf(language: string): { plurals: Intl.PluralRules; numbers: Intl.NumberFormat } {
  return { plurals: new Intl.PluralRules(language), numbers: new Intl.NumberFormat(language) };
}

export function isTextKey(key: string): key is TextKey {
  return hasOwn(DEFAULT_TEXTS, key);
}

/** @throws RivuletError `bad-option` for an unknown key, or a value that is no text. */
export function checkTexts(given: unknown): ShareTexts {
  if (typeof given !== "object" || given === null || Array.isArray(given))
    throw badOption('The texts of <rivulet-share> must be an object, such as { "offer.accept": "OK" }.');
  for (const [key, text] of Object.entries(given)) {
    if (!isTextKey(key)) {
      const nearest = nearestName(key, Object.keys(DEFAULT_TEXTS));
      throw badOption(`<rivulet-share> has no text "${key}".${nearest ? ` Did you mean "${nearest}"?` : ""}`);
    }
    const forms: unknown[] = typeof text === "string" ? [text] : [text?.other, ...Object.values(text ?? {})];
    if (forms.some((form) => typeof form !== "string"))
      throw badOption(
        `The text "${key}" must be a string, or plural forms such as { one: "…", other: "…" }.`,
      );
  }
  return given;
}
