// NAT detection, pairing and TURN allocations, in browsers behind real NAT routers (Linux, as root).
import { parseArgs } from "node:util";
import { Coturn } from "../test/support/coturn.ts";
import { oneOf, readArguments } from "./support/arguments.ts";
import { BROWSERS } from "./support/browsers.ts";
import { Network, PRIVATE_FILES, SERVER_ADDRESS } from "./support/internet/network.ts";
import { PROFILES } from "./support/internet/profiles.ts";
import { unmetRequirement } from "./support/internet/requirements.ts";
import { enterNamespaces } from "./support/namespaces.ts";
import { CASES, unexpectedFields } from "./support/nat/cases.ts";
import { natRound, type Outcome } from "./support/nat/round.ts";
import { ReportingSite } from "./support/nat/site.ts";

const USAGE = `npm run bench -- nat [CASE…] [--browser ${BROWSERS.join("|")}]
Cases: ${Object.keys(CASES).join(", ")}. Default: all, in Chromium.`;

const { cases, browser } = readArguments(() => {
  const options = { browser: { type: "string", default: "chromium" } } as const;
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const names = positionals.map((name) => oneOf(name, Object.keys(CASES)));
  const cases = Object.entries(CASES).filter(([name]) => names.length === 0 || names.includes(name));
  return { cases, browser: oneOf(values.browser, BROWSERS) };
}, USAGE);

const unmet = unmetRequirement();
if (unmet !== undefined) {
  console.error(unmet);
  process.exit(1);
}
await enterNamespaces(PRIVATE_FILES);

const network = await Network.build(PROFILES.city);
const site = await ReportingSite.start();
const coturn = await Coturn.start("a secret", { addresses: [SERVER_ADDRESS] });
const results: Record<string, Outcome> = {};
let unexpected = 0;
for (const [name, given] of cases) {
  const result = await natRound(name, given, { network, site, coturn, browser });
  results[name] = result;
  const wrong = unexpectedFields(result, given);
  unexpected += wrong.length;
  console.log(name, JSON.stringify(result), ...wrong.map((field) => `EXPECTED ${field}: ${given[field]}`));
}
// The servers exit with this process.
process.stdout.write(`${JSON.stringify({ browser, cases: cases.length, unexpected, ...results })}\n`, () =>
  process.exit(unexpected > 0 ? 1 : 0),
);
