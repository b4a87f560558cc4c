import type { Page } from "puppeteer-core";
import { waitFor } from "../../../test/support/wait-for.ts";
import { WARM_UP_BYTES } from "../bare-channel.ts";
import type { Arrival, BenchPage } from "./bench-page.ts";

declare const window: Window & BenchPage;

/**
 * Has a page open a share URL and record its milestones; does not wait for the end.
 * @param notes `end`: record only completion. Polling the progress slows down a page with many files
 */
export async function openLink(
  page: Page,
  link: string,
  { signal, notes = "all" }: { readonly signal: string; readonly notes?: "all" | "end" },
): Promise<void> {
  await page.evaluate(
    (link, signal, notes, warmUpBytes) => {
      const arrival: Arrival = { openedAt: performance.now() };
      window.arrival = arrival;
      const follow = async () => {
        const received = await window.receive(link, { signal });
        window.received = received;
        const look = () => {
          const { doneBytes } = received.progress;
          if (doneBytes > 0) arrival.firstAt ??= performance.now();
          if (doneBytes < warmUpBytes) return;
          arrival.warmAt = performance.now();
          arrival.warmBytes = doneBytes;
          clearInterval(looking);
        };
        // Progress is reported four times a second only, too rarely to time the first piece.
        const looking = notes === "all" ? setInterval(look, 10) : undefined;
        await received.done.finally(() => clearInterval(looking));
        arrival.doneAt = performance.now();
      };
      follow().catch((error) => {
        arrival.error = String(error);
      });
    },
    link,
    signal,
    notes,
    WARM_UP_BYTES,
  );
}

/** A page's milestones once it has everything. Polls, because one call into the page could time out. */
export async function arrived(page: Page, seconds: number): Promise<Required<Omit<Arrival, "error">>> {
  const { openedAt, firstAt, warmAt, warmBytes, doneAt, error } = await waitFor(
    () => page.evaluate(() => ({ openedAt: 0, ...window.arrival })),
    {
      until: ({ doneAt, error }) => doneAt !== undefined || error !== undefined,
      seconds,
      otherwise: "The receiver did not finish",
    },
  ).catch(async (error: Error) => {
    const state = await page.evaluate(() => {
      const { state, doneBytes, totalBytes, missingBytes, tracker, peers } = window.received?.progress ?? {};
      return { state, doneBytes, totalBytes, missingBytes, tracker, peers };
    });
    throw new Error(`${error.message} ${JSON.stringify(state)}`);
  });
  if (error !== undefined || doneAt === undefined) throw new Error(`The receiver failed: ${error}`);
  // A share smaller than the warm-up counts as warm on completion.
  return {
    openedAt,
    firstAt: firstAt ?? doneAt,
    warmAt: warmAt ?? doneAt,
    warmBytes: warmBytes ?? 0,
    doneAt,
  };
}
