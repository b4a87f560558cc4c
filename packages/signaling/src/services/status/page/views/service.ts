import { h } from "preact";
import type { ServiceStatus } from "../../../../monitoring/status.ts";
import { bytes, counted } from "../format.ts";
import { card, type View } from "./parts.ts";

export function serviceView({ fetchedBytes, savedBytes, problems }: ServiceStatus): View {
  if (fetchedBytes === 0 && problems.length === 0) return undefined;
  const rows = problems.map(({ message, count }) =>
    h(
      "li",
      { key: message },
      h(
        "bdi",
        null,
        message.replace(/^[a-z](?![a-z]*:)/, (first) => first.toUpperCase()),
      ),
      " ",
      h("span", { class: "muted" }, `(${counted(count, "time")})`),
    ),
  );
  return card(
    "service",
    "Manifest service",
    fetchedBytes > 0 &&
      h(
        "p",
        null,
        `Since it started, this server process has downloaded ${bytes(fetchedBytes)} from origins to hash segments.`,
        savedBytes > 0 &&
          ` Viewers have loaded at least ${bytes(savedBytes)} of such segments without the origin.`,
      ),
    rows.length > 0 && [h("h3", null, "Not shared in the last hour"), h("ul", null, rows)],
  );
}
