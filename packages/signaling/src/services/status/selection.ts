import type { Selection } from "../../monitoring/status.ts";

/** The selection in a query, of the page and of its JSON alike; a sentence if the query is invalid. */
export function selectionOf(query: URLSearchParams): Selection | string {
  const [period, site, title] = [query.get("period") ?? "hour", query.get("site"), query.get("title")];
  if (period !== "hour" && period !== "day") return '"period" must be hour or day.';
  if (site === null) return title === null ? { period } : '"title" needs "site" too.';
  return title === null ? { period, site } : { period, site, title };
}

/** Without the question mark; empty for the default selection. */
export function queryFor({ period, site, title }: Selection): string {
  const query = new URLSearchParams();
  if (period !== "hour") query.set("period", period);
  if (site !== undefined) query.set("site", site);
  if (title !== undefined) query.set("title", title);
  return query.toString();
}
