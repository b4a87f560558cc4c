import { recipeFor } from "#demo/server/video/recipe.ts";
import { filesMatching, read } from "./pages.ts";

/** Code that a reader copies into a page or an app. */
export interface Recipe {
  /** The file and the heading, such as `docs/players.md, Plyr`. */
  readonly name: string;
  readonly language: string;
  readonly code: string;
}

const MANUAL = ["README.md", ...["docs/*.md", "packages/*/README.md"].flatMap(filesMatching)];

/** Those of the manual, the examples' pages, and what the demo prints beside its video. */
export const RECIPES: readonly Recipe[] = [
  ...MANUAL.flatMap(recipesOf),
  ...filesMatching("examples/*.html").map((name) => ({ name, language: "html", code: read(name) })),
  ...["index.m3u8", "index.mpd"].map((playlist) => ({
    name: `the demo, ${playlist}`,
    language: "html",
    code: recipeFor({ folder: "video", playlist }).page,
  })),
];

/** Whether it needs a bundler, which can also lower its syntax. */
export function isBundled({ language, code }: Recipe): boolean {
  return language === "jsx" || /^ *import .*["']/m.test(code);
}

/** Whether it gives a player a stream. */
export function playsVideo({ code }: Recipe): boolean {
  return /(loadSource\(|\.load\(|\.src\b|\bsrc=|"src"|initialize\(|source:|url:).*\.(m3u8|mpd)/.test(code);
}

function recipesOf(page: string): Recipe[] {
  let heading = "";
  const parts = read(page).matchAll(/^#+ ([^\n]*)|^ *```(\w*)\n(.*?)^ *```$/gms);
  return Array.from(parts).flatMap(([, title, language = "", code = ""]) => {
    heading = title ?? heading;
    return /^(html|jsx?)$/.test(language) ? [{ name: `${page}, ${heading}`, language, code }] : [];
  });
}
