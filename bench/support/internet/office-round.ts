import { spawn } from "node:child_process";
import { once } from "node:events";
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { liveChannel } from "../live-channel.ts";
import { startManifestWatcher } from "../manifest-watcher.ts";
import { openMedia } from "../media-library.ts";
import { sum } from "../results.ts";
import { Office } from "./office.ts";
import { SDK, SIGNAL_URL } from "./site.ts";
import type { InternetStage, Measurements } from "./stage.ts";
import { conclude, LIVE, VIDEO, watch } from "./video-rounds.ts";
import { Visitor } from "./visitor.ts";

const VIEWERS = 6;

interface Variant {
  readonly multicast: boolean;
  /** Whether `rivulet seed` runs on the office's server. */
  readonly seeder: boolean;
  readonly player?: "rivulet" | "service";
}

/** Six viewers behind one router watch a live stream; only segments published after all have joined count. */
export async function officeRound(
  stage: InternetStage,
  { multicast, seeder, player = "rivulet" }: Variant,
): Promise<Measurements> {
  const office = new Office(stage.network, VIEWERS);
  office.allowMulticast(multicast);
  const visitors: Visitor[] = [];
  for (const desk of office.desks) visitors.push(await Visitor.launch(desk, stage.site));
  const folder = stage.site.newFolder();
  const directory = join(stage.site.root, folder);
  const { windowSegments, staggerMs, countedSegments, trailingSegments } = LIVE;
  const channel = await liveChannel({ media: await openMedia(VIDEO), folder: directory, windowSegments });
  await channel.start();
  const watcher = player === "rivulet" ? await startManifestWatcher(directory) : undefined;
  const stream = { folder, player, manifest: `${folder}/rivulet.json`, playlist: `${folder}/index.m3u8` };
  const named = watcher
    ? ["--manifest", stage.site.cdnUrl + stream.manifest]
    : ["--playlist", stage.site.cdnUrl + stream.playlist];
  const stopSeeder = seeder ? await startSeeder(office, named) : undefined;
  const tabs = await watch(stage, stream, staggerMs, visitors);
  const first = channel.published.length + 1;
  /** The link's counter at the moment when the segment of this index appears. */
  const linkBytesAt = async (index: number) => {
    if (await channel.until(index + 1)) return office.downlinkBytes;
    throw new Error("The viewers joined so late that the stream ended. Run this on an idle machine.");
  };
  const before = await linkBytesAt(first);
  const linkBytes = (await linkBytesAt(first + countedSegments)) - before;
  await channel.until(first + countedSegments + trailingSegments);
  const counted = channel.published
    .slice(first, first + countedSegments)
    .map(({ name, bytes }) => ({ path: `${folder}/${name}`, bytes: bytes.byteLength }));
  const measured = await conclude(stage, tabs, counted);
  await stopSeeder?.();
  await channel.stop();
  await watcher?.stop();
  for (const visitor of visitors) await visitor.close();
  return { linkCopies: linkBytes / sum(counted.map(({ bytes }) => bytes)), ...measured };
}

/** Resolves when it follows the stream, with a function that stops it. */
async function startSeeder(office: Office, named: readonly string[]): Promise<() => Promise<void>> {
  const resolver = join(tmpdir(), "resolv.conf");
  writeFileSync(resolver, office.resolver);
  const seed = [process.execPath, join(SDK, "cli.js"), "seed", ...named, "--signal", SIGNAL_URL, "--json"];
  // `ip netns exec` gives the command mounts of its own.
  const command = ["sh", "-ec", 'mount --bind "$0" /etc/resolv.conf; exec "$@"', resolver, ...seed];
  const child = spawn("ip", ["netns", "exec", office.server.namespace, ...command], {
    stdio: ["ignore", "pipe", "inherit"],
  });
  const exited = once(child, "exit");
  await new Promise<void>((resolve, reject) => {
    void exited.then(() => reject(new Error("The seeder has exited.")));
    createInterface(child.stdout).on("line", (line) => {
      const { type, message } = JSON.parse(line);
      if (type === "stream") resolve();
      if (message) console.log(`  seeder: ${message}`);
    });
  });
  return async () => {
    child.kill("SIGTERM");
    const [status, signal] = await exited;
    if (status !== 0) throw new Error(`The seeder ended with ${status ?? signal}.`);
  };
}
