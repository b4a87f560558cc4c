import { DEFAULT_TEXTS } from "#sdk/share/element/default-texts.ts";
import { apiPages } from "./api.ts";
import { errorsPage } from "./errors.ts";
import { commandPage, serverPage } from "./flags.ts";
import { page } from "./markdown.ts";
import { metricsPage } from "./metrics.ts";
import { optionsPage } from "./options.ts";

export const FOLDER = "docs/reference";

/** The titles of the pages in that folder that are written by hand. */
const WRITTEN = {
  "cli-output": "Output of `rivulet`",
  "listed-files": "Which files are listed",
  "data-rivulet": "The attribute `data-rivulet`",
  "page-behaviour": "What a page requests and keeps",
  "manifest-service": "Limits of the manifest service",
  tokens: "Tokens",
  browsers: "Browser support",
  adapters: "Players in detail",
  "share-details": "File sharing in detail",
  ipfs: "IPFS in detail",
};
export const WRITTEN_PAGES = Object.keys(WRITTEN).map((name) => `${FOLDER}/${name}.md`);

/** The text of each generated page of the reference, by its path from the root. */
export async function referencePages(): Promise<Map<string, string>> {
  const pages = {
    options: optionsPage(),
    cli: await commandPage(),
    server: serverPage(),
    errors: errorsPage(),
    metrics: metricsPage(),
    ...apiPages(),
  };
  const README = [
    "# Reference",
    "Sizes are in bytes and durations in milliseconds. Signatures are shortened; each type links to its commented source.",
    ...Object.entries(pages).map(([name, [title = ""]]) => `- [${title.slice(2)}](${name}.md)`),
    ...Object.entries(WRITTEN).map(([name, title]) => `- [${title}](${name}.md)`),
    "- [Texts of the share element](share-texts.json), to copy and translate",
  ];
  const files = new Map(
    Object.entries({ README, ...pages }).map(([name, blocks]) => [`${FOLDER}/${name}.md`, page(blocks)]),
  );
  return files.set(`${FOLDER}/share-texts.json`, `${JSON.stringify(DEFAULT_TEXTS, undefined, 2)}\n`);
}
