// Seeder upload and completion time when 4 and 8 pages request a 16 MB file simultaneously.
import { parseArgs } from "node:util";
import { median } from "../test/support/median.ts";
import { openStage, type Stage, type Viewer } from "../test/support/pages/stage.ts";
import { limitUplink } from "../test/support/pages/uplink.ts";
import { fetchAll, stats } from "../test/support/pages/visit.ts";
import { positiveInteger, positiveIntegers, readArguments } from "./support/arguments.ts";
import { limitBandwidth } from "./support/bandwidth-limit.ts";
import { CROWD_PAGE, leave, visit } from "./support/crowd-page.ts";
import { type KernelUplink, KernelUplinks } from "./support/kernel-uplinks.ts";
import { metric } from "./support/results.ts";

const FILE = "video.bin";
const SIZE = 16 * 1000 * 1000;
const USAGE = `npm run bench -- flash-crowd [ROUNDS] [OPTIONS]: three rounds by default.
Options:
  --crowds N,…   number of pages that arrive simultaneously (4,8)
  --uplink MBIT  upload bandwidth of each page and the seeder (4); "off": unlimited
  --kernel       limit the uplinks with kernel queues, in a separate network namespace (Linux, as root)`;

const {
  rounds: ROUNDS,
  crowds,
  uplink,
  isKernel,
} = readArguments(() => {
  const options = {
    crowds: { type: "string", default: "4,8" },
    uplink: { type: "string", default: "4" },
    kernel: { type: "boolean", default: false },
  } as const;
  const { values, positionals } = parseArgs({ allowPositionals: true, options });
  if (values.kernel && values.uplink === "off")
    throw new Error("--kernel needs a rate for its queues: give --uplink in Mbit/s.");
  return {
    rounds: positiveInteger(positionals[0] ?? "3"),
    crowds: positiveIntegers(values.crowds),
    /** Bytes per second. */
    uplink: values.uplink === "off" ? undefined : positiveInteger(values.uplink) * 125_000,
    isKernel: values.kernel,
  };
}, USAGE);

if (isKernel) await limitBandwidth("off");
const kernel = isKernel ? new KernelUplinks() : undefined;

/** A page behind an uplink of its own. */
interface Member extends Viewer {
  /** Undefined without `--kernel`. */
  readonly line: KernelUplink | undefined;
}

async function openPage(stage: Stage, path: string): Promise<Member> {
  if (uplink === undefined) return { ...(await stage.open(path)), line: undefined };
  const line = kernel?.add(uplink);
  return { ...(await stage.open(path, line?.carry ?? ((page) => limitUplink(page, uplink)))), line };
}

/** One round: what the seeder uploaded, and how long each page took. */
interface Round {
  readonly seederCopies: number;
  readonly elapsedMs: readonly number[];
  readonly refusals: number;
  /** Queueing delay of other traffic on the seeder's uplink, ms; empty without `--kernel`. */
  readonly delaysMs: readonly number[];
}

async function main(): Promise<void> {
  const stage = await openStage({ sizes: { [FILE]: SIZE } });
  try {
    stage.origin.files.set("/crowd.html", new TextEncoder().encode(CROWD_PAGE));
    const seeder = await openPage(stage, "/bench.html");
    await fetchAll(seeder, [FILE]);
    stage.origin.faults.set(`/assets/${FILE}`, { status: 503 });
    const before = stage.originBytes();
    const rounds = crowds.map((size) => ({ size, rounds: [] as Round[] }));
    // Alternating, so that other load on the machine affects all sizes alike.
    for (let turn = 0; turn < ROUNDS; turn++)
      for (const crowd of rounds) crowd.rounds.push(await crowdRound(stage, seeder, crowd.size));
    const originBytes = stage.originBytes() - before;
    if (originBytes > 0) throw new Error(`The origin sent ${originBytes} bytes.`);
    // With equal uplinks nothing is faster than the seeder sending the file once.
    const boundMs = uplink && (SIZE * 1000) / uplink;
    const summary = { bench: "flash-crowd", bytes: SIZE, rounds: ROUNDS, boundMs };
    for (const { size, rounds: all } of rounds) {
      const slowestMs = all.map(({ elapsedMs }) => Math.max(...elapsedMs));
      Object.assign(
        summary,
        metric(
          `seederCopies${size}`,
          all.map(({ seederCopies }) => seederCopies),
        ),
        metric(`slowestMs${size}`, slowestMs),
        boundMs &&
          metric(
            `timeOverBound${size}`,
            slowestMs.map((ms) => ms / boundMs),
          ),
        kernel &&
          metric(
            `delayMs${size}`,
            all.map(({ delaysMs }) => median(delaysMs)),
          ),
        { [`refusals${size}`]: all.reduce((sum, { refusals }) => sum + refusals, 0) },
      );
    }
    console.log(JSON.stringify(summary));
  } finally {
    kernel?.close();
    await stage.close();
  }
}

async function crowdRound(stage: Stage, seeder: Member, size: number): Promise<Round> {
  const viewers: Viewer[] = [];
  for (let i = 0; i < size; i++) viewers.push(await openPage(stage, "/crowd.html"));
  const before = await stats(seeder);
  const passedBefore = seeder.line?.sentBytes() ?? 0;
  const endProbe = await seeder.line?.probe();
  const visits = await Promise.all(
    viewers.map((viewer) => visit(viewer, stage.signalUrl, `/assets/${FILE}`)),
  );
  const delaysMs = endProbe?.() ?? [];
  // Chunks that were cancelled too late still arrive, and the seeder has counted them.
  await new Promise((resolve) => setTimeout(resolve, 500));
  const sent = (await stats(seeder)).uploadedBytes - before.uploadedBytes;
  if (seeder.line && seeder.line.sentBytes() - passedBefore < sent)
    throw new Error("Some of the seeder's bytes bypassed its uplink limit.");
  const statistics = await Promise.all(viewers.map(stats));
  for (const viewer of viewers) await leave(viewer);
  const received = statistics.flatMap(({ peers }) => peers).filter(({ peer }) => peer === before.peer);
  checkSent(
    sent,
    received.reduce((sum, { downloadedBytes }) => sum + downloadedBytes, 0),
  );
  for (const { sha256 } of visits)
    if (sha256 !== stage.hashes.get(FILE)) throw new Error("A page received corrupt data.");
  const elapsedMs = visits.map(({ elapsedMs }) => elapsedMs).sort((a, b) => a - b);
  const seederCopies = sent / SIZE;
  const times = elapsedMs.map((ms) => (ms / 1000).toFixed(1)).join(" ");
  const refusals = visits.reduce((sum, visit) => sum + visit.refusals, 0);
  const links = statistics.map(({ peers }) => peers.length).join(" ");
  console.log(
    `${size} at once: seeder copies ${seederCopies.toFixed(2)}, seconds ${times}, connections ${links}, refusals ${refusals}`,
  );
  return { seederCopies, elapsedMs, refusals, delaysMs };
}

/** The seeder's count of sent bytes has to match what the others received, except for connections that ended early. */
function checkSent(sent: number, received: number): void {
  if (received > sent || received < 0.95 * sent)
    throw new Error(`The seeder reports ${sent} bytes sent, but the pages ${received} received.`);
}

await main();
