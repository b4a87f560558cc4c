import type { SitePolicy } from "@rivulet/sdk/protocol";
import { h } from "preact";
import type { AudienceStatus, Totals } from "../../../../monitoring/status.ts";
import { bytes, count, counted, duration, NONE, percent, stalledTime, unlessZero } from "../format.ts";
import { deliveredBytes, offload, stalledShare, sum } from "../ratios.ts";
import type { Actions } from "../state.ts";
import {
  bar,
  card,
  nameView,
  OTHER_SITES,
  OTHER_TITLES,
  selectionLink,
  type TableRow,
  table,
  type View,
} from "./parts.ts";

const COLUMNS = ["Viewers", "Visits", "Delivered", "Offload", "Start time", "Stalled time"];
/** The rest are shown on request. */
const FIRST_ROWS = 10;

export function sitesView({ sites, selection }: AudienceStatus, actions: Actions): View {
  const rows = sites.map(({ name: site, totals, policy }) => {
    const link = { to: { period: selection.period, site }, actions, isCurrent: site === selection.site };
    const head = [selectionLink(link, nameView(site, OTHER_SITES)), policyView(policy)];
    return { key: site, head, cells: cellsOf(totals) };
  });
  return rowsCard("Sites", "Site and policy", rows);
}

export function titlesView({ titles, selection }: AudienceStatus, actions: Actions): View {
  // Without a name, the rows would only repeat those of the sites.
  if (titles.every(({ name }) => name === "")) return undefined;
  const rows = titles
    .filter(({ name, totals }) => name !== "" || hasAudience(totals))
    .map(({ name: title, site, totals }) => {
      const isCurrent = site === selection.site && title === selection.title;
      const link = { to: { period: selection.period, site, title }, actions, isCurrent };
      const head = [
        selectionLink(link, nameView(title, OTHER_TITLES)),
        selection.site === undefined && h("small", null, nameView(site, OTHER_SITES)),
      ];
      return { key: JSON.stringify([site, title]), head, cells: cellsOf(totals) };
    });
  return rowsCard("Titles", "Title", rows);
}

function rowsCard(heading: string, firstColumn: string, rows: readonly TableRow[]): View {
  const columns = [firstColumn, ...COLUMNS];
  const rest = rows.slice(FIRST_ROWS);
  return card(
    heading.toLowerCase(),
    heading,
    table(heading, columns, rows.slice(0, FIRST_ROWS)),
    rest.length > 0 &&
      h(
        "details",
        null,
        h("summary", null, `${count(rest.length)} more`),
        table(`More ${heading}`, columns, rest),
      ),
  );
}

/** Without one, a row has only scraps of visits that count for another title. */
function hasAudience({ viewers, visits }: Totals): boolean {
  return viewers + sum(visits) > 0;
}

function cellsOf(totals: Totals): TableRow["cells"] {
  const share = offload(totals);
  return [
    unlessZero(totals.viewers, count),
    unlessZero(sum(totals.visits), count),
    unlessZero(deliveredBytes(totals), bytes),
    share === undefined
      ? NONE
      : h("span", { class: "share" }, bar(share, "peers"), h("span", null, percent(share))),
    duration(totals.startMs?.p50),
    stalledTime(stalledShare(totals)),
  ];
}

const MODES = { on: "Peers on", "dry-run": "Dry run", off: "Peers off" } as const;

function policyView({ mode, sharePercent, controlPercent, uploads, minViewers }: SitePolicy): View {
  const limits = [
    sharePercent < 100 && `${sharePercent}\u00a0% of visitors`,
    controlPercent > 0 && `${controlPercent}\u00a0% control group`,
    !uploads && "no uploads",
    minViewers > 0 && `from ${counted(minViewers, "viewer")}`,
  ];
  const words = [MODES[mode], ...(mode === "off" ? [] : limits)].filter(Boolean);
  return h("small", { class: `policy ${mode}` }, words.join(" · "));
}
