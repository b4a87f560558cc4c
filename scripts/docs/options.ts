import { DEFAULTS } from "#sdk/client/options.ts";
import { ATTRIBUTE_NAMES, attributeName } from "#sdk/page/script-attributes.ts";
import { typeOf } from "./declarations.ts";
import { amount, code } from "./markdown.ts";
import { commentOf, declarationOf, membersOf, nameOf, SDK, sectionAt } from "./source.ts";

export function optionsPage(): string[] {
  const options = declarationOf(`${SDK}/client/options.ts`, "RivuletOptions");
  const site = declarationOf(`${SDK}/page/script-attributes.ts`, "SiteOptions");
  return [
    "# Options and attributes",
    "For `new Rivulet(options)` and the script tag. An unknown name or an invalid value is logged, and the page then loads everything from the origin.",
    "## Attribute values",
    [
      "- Spaces around a value are ignored, and so is the case of a keyword.",
      "- A list is comma-separated.",
      "- A boolean is `on`, `true`, `yes` or `1`, or else `off`, `false`, `no` or `0`. An attribute without a value is on, with the exceptions below.",
      "- A number may be written as `1000000`, `1_000_000`, `1 000 000` or `1e6`. A dot is always the decimal point. Commas and units are invalid.",
      "- A missing value selects the default. Templates write it as an empty string, `undefined`, `null`, `None` or `false`.",
    ].join("\n"),
    "These attributes are stricter about a missing value:",
    [
      "- `data-upload` and `data-file-swarms` are then off, also without a value, because PHP writes `false` as an empty string.",
      "- `data-consent` means `required` if it is empty or true. `false` is invalid, since it could mean either not required or not given.",
      "- The value is invalid for `data-manifest-key`, the upload limits, `data-store`, `data-ice-transport-policy`, `data-media-query` and the privacy and data saving options.",
      '- `data-searchable` and `data-seed-watched` without a value are on, as in HTML. In PHP, write `"off"` for false.',
      "- `data-auth-headers` still requires a token. An empty `data-include` or `data-exclude` is invalid, and any word in them is a glob.",
    ].join("\n"),
    ...membersOf(options).flatMap((member) => {
      const name = nameOf(member);
      const facts = [attributeOf(name), code(typeOf(member)), defaultOf(name)];
      return [...sectionAt(member), `### ${code(name)}`, facts.filter(Boolean).join(", "), commentOf(member)];
    }),
    "## Script tag only",
    commentOf(site),
    ...membersOf(site).flatMap((member) => [`### ${attributeOf(nameOf(member))}`, commentOf(member)]),
  ];
}

function attributeOf(option: string): string {
  const name = option === "iceServers" ? "ice" : option;
  return ATTRIBUTE_NAMES.includes(name) ? code(attributeName(name)) : "";
}

function defaultOf(name: string): string {
  const value = DEFAULTS[name as keyof typeof DEFAULTS] ?? "";
  if (typeof value === "number") return `default ${amount(value, name.endsWith("Bytes"))}`;
  return String(value) && `default ${code(String(value))}`;
}
