import { Fragment, h } from "preact";
import type { Selection, StatusBody } from "../../../../monitoring/status.ts";
import { clockTime } from "../format.ts";
import { deliveredBytes, sum } from "../ratios.ts";
import type { Actions, State } from "../state.ts";
import { causesView } from "./causes.ts";
import { historyView } from "./history.ts";
import { card, nameView, OTHER_SITES, OTHER_TITLES, selectionLink, type View } from "./parts.ts";
import { reasonsView } from "./reasons.ts";
import { serviceView } from "./service.ts";
import { sitesView, titlesView } from "./tables.ts";
import { qualityView, totalsView } from "./totals.ts";
import { verdictView } from "./verdict.ts";

const PERIODS = { hour: "Last hour", day: "Last day" } as const;

export function dashboardView({ status, failure }: State & { type: "status" }, actions: Actions): View {
  const { totals, processes, policyError, service } = status;
  const isEmpty = totals.viewers + sum(totals.visits) + deliveredBytes(totals) + totals.uploadedBytes === 0;
  return h(
    Fragment,
    null,
    headView(status.selection, actions),
    h(
      "div",
      { class: "alerts", role: "alert" },
      failure && alertView(failure, `Showing the data of ${clockTime(status.now)}. This page keeps trying.`),
      policyError &&
        alertView("The policy file failed to load. The last valid policy stays in force.", policyError),
    ),
    isEmpty
      ? emptyView(status)
      : [
          causesView(status),
          verdictView(status),
          totalsView(status),
          historyView(status),
          reasonsView(status),
          qualityView(totals),
        ],
    service && status.selection.site === undefined && serviceView(service),
    status.sites.length > 0 && sitesView(status, actions),
    status.titles.length > 0 && titlesView(status, actions),
    h(
      "p",
      { class: "footnote" },
      `As reported by pages${processes > 1 ? ` to ${processes} server processes` : ""}. `,
      "Visitors who refuse peers send no reports, and neither do browsers that are too old for Rivulet.",
    ),
  );
}

function headView(selection: Selection, actions: Actions): View {
  const { period, site, title } = selection;
  const siteName = site === undefined ? "All sites" : nameView(site, OTHER_SITES);
  const parents = [
    site !== undefined && selectionLink({ to: { period }, actions }, "All sites"),
    site !== undefined && title !== undefined && selectionLink({ to: { period, site }, actions }, siteName),
  ];
  const periods = (["hour", "day"] as const).map((one) =>
    selectionLink({ to: { ...selection, period: one }, actions, isCurrent: one === period }, PERIODS[one]),
  );
  return h(
    "div",
    { class: "head" },
    h(
      "div",
      null,
      site !== undefined && h("nav", { class: "parents", "aria-label": "Breadcrumb" }, parents),
      h("h1", { tabIndex: -1 }, title === undefined ? siteName : nameView(title, OTHER_TITLES)),
    ),
    h("nav", { class: "periods", "aria-label": "Period" }, periods),
  );
}

function alertView(what: string, detail: string): View {
  return h("p", null, h("strong", null, what), " ", detail);
}

function emptyView({ selection }: StatusBody): View {
  return card(
    "empty",
    `No viewers in the ${PERIODS[selection.period].toLowerCase()}`,
    h("p", null, "A page appears here with its first report, shortly after it connects to this server."),
    h("p", null, "Pages send none with --report-ms 0, or if their scripts use another protocol version."),
    h(
      "p",
      null,
      "If your site has visitors, find out why they do not connect: ",
      h("code", null, "rivulet check https://www.example"),
    ),
  );
}
