import { setTimeout as pause } from "node:timers/promises";
import type { Site } from "../../../test/support/pages/page-with-assets-stage.ts";
import { medianAndRange, metric, printTable, rounded } from "../results.ts";
import type { WholePageOptions } from "./options.ts";
import { HAS_WORKER, land } from "./visits.ts";

/** By then the last pieces are stored and announced. */
const STORED_WITHIN_MS = 2000;

/** A page that takes longer counts as never complete. */
const COMPLETE_WITHIN_MS = 60_000;

/** One viewer has everything, and the origin returns 503 for all assets. Measures what a newcomer gets. */
export async function originDownCase(
  site: Site,
  options: WholePageOptions,
): Promise<Record<string, unknown>> {
  if (!HAS_WORKER) return {};
  const shares: number[] = [];
  const times: number[] = [];
  const refused: number[] = [];
  for (let run = 0; run < options.runs; run++) {
    const [first, second] = [await site.visitor(), await site.visitor()];
    await Promise.all([land(first), land(second)]);
    const complete = await first.open("unmarked");
    await complete.done();
    // Fetches the rest of what elements loaded only partly, such as media.
    await complete.right();
    await pause(STORED_WITHIN_MS);
    site.setAssetsDown(true);
    site.origin.log.reset();
    const page = await second.open("unmarked");
    const { completeMs } = await page.done(COMPLETE_WITHIN_MS);
    const right = await page.right();
    const missing = site.assets.flatMap(({ path }) => (right.includes(path) ? [] : [path]));
    console.log(
      `run ${run + 1}, origin down: ${right.length} of ${site.assets.length} right, page ${completeMs.toFixed(0)} ms; missing: ${missing.join(" ") || "none"}`,
    );
    shares.push(right.length / site.assets.length);
    times.push(completeMs);
    refused.push(site.assetRequests());
    site.setAssetsDown(false);
    await first.close();
    await second.close();
  }
  printTable(
    ["Origin returns 503", "intact ÷ all", "page, s"],
    [["one complete peer", medianAndRange(shares), medianAndRange(times.map((ms) => ms / 1000))]],
  );
  return {
    ...metric("originDownRight", shares),
    originDownRightLeast: rounded(Math.min(...shares)),
    ...metric("originDownPageMs", times),
    ...metric("originDownRefused", refused),
  };
}
