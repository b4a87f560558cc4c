import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import type axe from "axe-core";
import type { Page } from "puppeteer-core";

/** What axe finds on a phone and a desktop, light and dark. `check` adds findings of its own for each. */
export async function axeFindings(
  page: Page,
  options: axe.RunOptions = {},
  check: () => Promise<string[]> = async () => [],
): Promise<string[]> {
  const found: string[] = [];
  if (await page.evaluate(() => !("axe" in window))) await page.evaluate(await axeSource());
  for (const width of [360, 1200]) {
    await page.setViewport({ width, height: 900 });
    for (const scheme of ["light", "dark"]) {
      await page.emulateMediaFeatures([
        { name: "prefers-color-scheme", value: scheme },
        { name: "prefers-reduced-motion", value: "reduce" },
      ]);
      // The dark scheme changes nothing but colours.
      const rules = scheme === "dark" && { runOnly: ["color-contrast", "link-in-text-block"] };
      const all = JSON.stringify({ ...options, ...rules, resultTypes: ["violations"] });
      const violations = await page.evaluate(`axe.run(${all}).then(({ violations }) => violations)`);
      const lines = (violations as axe.Result[]).map(
        ({ id, nodes }) => `${id} at ${nodes.map(({ target }) => target).join("; ")}`,
      );
      for (const line of [...lines, ...(await check())]) found.push(`${width} px, ${scheme}: ${line}`);
    }
  }
  return found;
}

function axeSource(): Promise<string> {
  return readFile(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
}
