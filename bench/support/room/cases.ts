import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import type { BenchMember } from "./page.ts";
import type { BenchRoom } from "./stage.ts";

declare const member: BenchMember;

export const CASES = ["two", "ten", "bytes"] as const;
export type Case = (typeof CASES)[number];
export type Times = Readonly<Record<string, number>>;

/** For what pages and libraries still do after they have started. */
const SETTLE_MS = 2500;
const SENT_BYTES = 10_000_000;

export const RUNS: Readonly<Record<Case, (room: BenchRoom) => Promise<Times>>> = {
  async two(room) {
    const { loadMs, greetingsMs } = await arrive(room, 1);
    const twoFirstMs = Math.min(...greetingsMs);
    return { twoFirstMs, twoWithLoadMs: loadMs + twoFirstMs };
  },
  async ten(room) {
    const { greetingsMs } = await arrive(room, 9);
    return { tenFirstMs: Math.min(...greetingsMs), tenAllMs: Math.max(...greetingsMs) };
  },
  async bytes(room) {
    const [sender, ...receivers] = (await gather(room, 5)) as [Page, ...Page[]];
    await pause(SETTLE_MS);
    const sent = await sender.evaluate((sizeBytes) => member.sendRandom(sizeBytes), SENT_BYTES);
    const arrivals = await Promise.all(receivers.map((page) => page.evaluate(() => member.receivedAt())));
    for (const page of receivers)
      if ((await page.evaluate(() => member.receivedHash())) !== sent.hash)
        throw new Error("Corrupt data arrived.");
    return { bytesMs: Math.max(...arrivals) - sent.at };
  },
};

/** Members join one after the other, and each receives a message from all others. */
async function gather({ open, address }: BenchRoom, count: number): Promise<Page[]> {
  const pages: Page[] = [];
  for (let others = 0; others < count; others++) {
    const page = await open();
    pages.push(page);
    await page.evaluate((address) => member.join(address), address);
    for (const each of pages) await each.evaluate((others) => member.greetedBy(others), others);
  }
  return pages;
}

async function arrive(room: BenchRoom, others: number): Promise<{ loadMs: number; greetingsMs: number[] }> {
  await gather(room, others);
  const newcomer = await room.open();
  await pause(SETTLE_MS);
  return newcomer.evaluate(
    async (address, others) => {
      member.join(address);
      return { loadMs: member.loadMs, greetingsMs: await member.greetedBy(others) };
    },
    room.address,
    others,
  );
}
