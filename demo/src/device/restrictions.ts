import {
  browserConditions,
  type ConditionPolicy,
  type NavigatorLike,
} from "../../../packages/sdk/src/platform/conditions.ts";

export type Direction = "download" | "upload";

/** A default of Rivulet that keeps this browser from using a direction. */
export interface Restriction {
  /** What is true of this browser, as a clause. */
  readonly cause: string;
  /** The option that lifts it when it is `"ignore"`. */
  readonly option: Exclude<keyof ConditionPolicy, "battery">;
}

/** By the SDK's own rule. The battery is left out, since it restricts only hidden pages. */
export function restrictionsOf(direction: Direction, navigator: NavigatorLike): Restriction[] {
  const { because } = browserConditions({ battery: "ignore" }, navigator);
  const { metered, type } = navigator.connection ?? {};
  const all: Restriction[] = [
    { option: "globalPrivacyControl", cause: "the browser sends Global Privacy Control" },
    { option: "saveData", cause: "the data saver is on" },
    {
      option: "metered",
      cause:
        metered || type === "cellular"
          ? "the connection is metered"
          : "a phone or tablet counts as metered unless it reports Wi-Fi or Ethernet",
    },
  ];
  // Of these defaults, only the first forbids downloads too.
  return all.filter(
    ({ option }) => because.includes(option) && (direction === "upload" || option === "globalPrivacyControl"),
  );
}
