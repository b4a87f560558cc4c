import { RivuletError } from "../../base/errors.ts";
import { someOf } from "../../base/names.ts";
import { checkOptions } from "../../client/option-checks.ts";
import type { GivenOptions } from "../../client/options.ts";
import { withoutQuery } from "../../content/url-query.ts";
import { readSiteTag } from "../../page/script-attributes.ts";
import { scriptMissing } from "../../protocol/advice/player-advice.ts";
import { attributeOf, type Element } from "../prepare/html-page.ts";
import { type App, type Candidate, readApp } from "./app-scripts.ts";
import { advised, type Found, fail, ok, skipped, stop } from "./checklist.ts";
import type { Page } from "./page.ts";
import { ADAPTER_SCRIPT } from "./player.ts";
import { givenIn, type Overrides, type Setup } from "./setup.ts";

const PASS_SIGNAL = "Pass --signal URL, with the URL that your code gives to new Rivulet().";

/**
 * The `tag` check of a page whose code passes the options.
 * @param tag a script tag without options, which provides the class
 */
export async function checkApp(
  page: Page,
  tag: Element | undefined,
  overrides: Overrides,
): Promise<Found<Setup>> {
  const app = await readApp(page);
  const hasAdapter = page.html
    .all("script")
    .some((one) => ADAPTER_SCRIPT.test(attributeOf(one, "src") ?? ""));
  const hasRivulet = tag || app.bundles.some(({ url }) => !ADAPTER_SCRIPT.test(url.href));
  if (hasAdapter && !hasRivulet && overrides.signal === undefined) stop(advised(scriptMissing()));
  const found = tag || app.bundles.length > 0 ? choose(app.candidates, overrides.signal) : undefined;
  if (overrides.signal === undefined && !(found && hasServer(found))) failWithoutServer(app, tag, found);

  const given = givenIn(overrides);
  const computed = found?.computed.filter((name) => !(name in given)) ?? [];
  // `authHeaders` is invalid without a token.
  const standIn = computed.includes("token") && { token: () => "" };
  let options: Setup["options"];
  try {
    options = checkOptions({ ...found?.known, ...standIn, ...given } as GivenOptions, page.base);
  } catch (error) {
    if (!(error instanceof RivuletError)) throw error;
    return fail(
      `In ${found?.url ?? page.url}: ${error.message}`,
      "Correct the option. Until then, Rivulet is off.",
    );
  }
  const token = overrides.tokenFor(options.signal, typeof options.token === "string" ? options.token : "");
  const site = readSiteTag({});
  const value = { ...page, tag, hasTagOptions: false, options, token, site, bundles: app.bundles, computed };
  if (!found) return { ...skipped("No options were found in the page; using --signal."), value };

  const read = Object.keys(found.known).filter((name) => !(name in given));
  const sentences = [
    `The options are in ${found.url}.`,
    read.length > 0 && `Valid: ${read.join(", ")}.`,
    computed.length > 0 && `Computed by the page, and not checked: ${computed.join(", ")}.`,
  ];
  return { ...ok(sentences.filter(Boolean).join(" ")), value };
}

function hasServer({ known, computed }: Candidate): boolean {
  return "signal" in known || ("superPeers" in known && !computed.includes("signal"));
}

/** Those that name a server come first, and among them the arguments of a constructor. */
function choose(candidates: readonly Candidate[], signal: string | undefined): Candidate | undefined {
  const rank = (one: Candidate) =>
    signal !== undefined && one.known.signal === signal
      ? 4
      : 2 * Number(hasServer(one)) + Number(one.isConstructed);
  const highest = Math.max(...candidates.map(rank));
  const size = ({ known, computed }: Candidate) => Object.keys(known).length + computed.length;
  const best = candidates.filter((one) => rank(one) === highest).sort((a, b) => size(b) - size(a));
  // A query may have a token.
  const servers = new Set(best.map(({ known }) => withoutQuery(String(known.signal))));
  if (servers.size <= 1) return best[0];
  if (signal !== undefined) return undefined;
  return fail(`The page's scripts name several signaling servers: ${someOf([...servers])}`, PASS_SIGNAL);
}

function failWithoutServer(
  { bundles, unread }: App,
  tag: Element | undefined,
  found: Candidate | undefined,
): never {
  if (found) fail(`${found.url} computes the signaling server's URL.`, PASS_SIGNAL);
  if (tag)
    fail("The tag has no data-signal.", "Add it. If your code calls new Rivulet(), pass --signal URL.");
  if (bundles[0]) fail(`${bundles[0].url} has Rivulet, but its options were not found.`, PASS_SIGNAL);
  fail(
    [
      "The page has no Rivulet script tag, and Rivulet was not found in its scripts.",
      ...unread.slice(0, 1),
    ].join(" "),
    "Add the tag, or run `rivulet prepare` and deploy its output. If the page loads Rivulet later, pass --signal URL.",
  );
}
