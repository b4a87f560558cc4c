import type { Browser } from "puppeteer-core";
import { browserSeconds } from "./browser-processes.ts";
import { fieldName, metric } from "./results.ts";

/** CPU time of the two browsers of a transfer, with all their processes, s for each GB. */
export interface Cost {
  readonly sending: number;
  readonly receiving: number;
}

/** Begins to count; the returned function takes how many bytes were sent since. */
export function countCost(sender: Browser, receiver: Browser): (bytes: number) => Cost {
  const secondsOf = (browser: Browser) => browserSeconds(browser.process()?.pid ?? Number.NaN);
  const [sending, receiving] = [secondsOf(sender), secondsOf(receiver)];
  return (bytes) => ({
    sending: ((secondsOf(sender) - sending) * 1e9) / bytes,
    receiving: ((secondsOf(receiver) - receiving) * 1e9) / bytes,
  });
}

export function costSummary(engine: string, costs: readonly Cost[]): Record<string, unknown> {
  return {
    ...metric(
      fieldName(engine, "sendingSecondsPerGb"),
      costs.map(({ sending }) => sending),
    ),
    ...metric(
      fieldName(engine, "receivingSecondsPerGb"),
      costs.map(({ receiving }) => receiving),
    ),
  };
}

export function describeCost({ sending, receiving }: Cost): string {
  return `${sending.toFixed(0)} + ${receiving.toFixed(0)} s/GB`;
}
