import { randomBytes } from "node:crypto";
import type { Rivulet } from "@rivulet/sdk";
import { readFile } from "../read-file.ts";
import { BYTES_PER_MBIT } from "./profiles.ts";
import { scriptTag } from "./site.ts";
import { type InternetStage, type Measurements, PAGE_HEAD } from "./stage.ts";

const MEASURED_SECONDS = 12;
const FIRST_BYTE_WITHIN_MS = 30_000;
/** The origin does not take over from a slow peer. */
const PEERS_ONLY = 'data-store="memory" data-patience-ms="60000" data-min-bytes-per-second="1"';

/** Goodput of a new connection between two homes, in the seconds after its first byte. */
export async function channelRound(stage: InternetStage): Promise<Measurements> {
  const { site, world } = stage;
  const folder = site.newFolder();
  const [file, path] = [`${folder}/file.bin`, `${folder}/index.html`];
  const linkMbit = Math.min(world.upMbit, world.downMbit);
  // More than the link can carry in the time.
  site.publish(file, randomBytes(linkMbit * BYTES_PER_MBIT * (MEASURED_SECONDS + 1)));
  await site.publishManifest(folder);
  site.publish(path, PAGE_HEAD + scriptTag(`${folder}/rivulet.json`, PEERS_ONLY));
  const sender = await (await stage.visitor(0)).newTab();
  const receiver = await (await stage.visitor(1)).newTab();
  await sender.visit(path);
  await readFile(sender.page, file);
  await receiver.visit(path);
  const bytesPerSecond = await receiver.page.evaluate(goodput, file, MEASURED_SECONDS, FIRST_BYTE_WITHIN_MS);
  await receiver.close();
  await sender.close();
  const goodputMbit = bytesPerSecond / BYTES_PER_MBIT;
  return { goodputMbit, linkShare: goodputMbit / linkMbit };
}

/** Runs in the receiving page. Bytes per second; 0 if the peer sends nothing. */
async function goodput(url: string, seconds: number, firstByteWithinMs: number): Promise<number> {
  const rivulet: Rivulet = Reflect.get(window, "Rivulet").current;
  const received = (): number => rivulet.stats.peers[0]?.downloadedBytes ?? 0;
  const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
  void rivulet.fetch(url).then(({ body }) => body?.pipeTo(new WritableStream()));
  while (received() === 0) {
    if (performance.now() > firstByteWithinMs) return 0;
    await sleep(10);
  }
  const start = { ms: performance.now(), bytes: received() };
  // Stats arrive in steps: measure from one step to another.
  let end = start;
  while (performance.now() - start.ms < seconds * 1000) {
    await sleep(10);
    if (received() > end.bytes) end = { ms: performance.now(), bytes: received() };
  }
  const stalledMs = Math.max(0, performance.now() - end.ms - 1000);
  return (1000 * (end.bytes - start.bytes)) / (end.ms + stalledMs - start.ms);
}
