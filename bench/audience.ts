// What a live audience costs the server: a flash crowd, steady viewing, a full server, and a crash.
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { positiveInteger, readArguments } from "./support/arguments.ts";
import { HEAP_MB, startEvent } from "./support/audience/event.ts";
import { printTable, rounded } from "./support/results.ts";

const ARRIVALS_PER_SECOND = 500;
const SETTLE_MS = 6000;
const NEWCOMERS = 250;
const UNFINISHED_BODIES = 500;
const USAGE = "npm run bench -- audience [--viewers 5000] [--processes 1] [--seconds 30] [--signed]";

const setup = readArguments(() => {
  const text = (value: string) => ({ type: "string", default: value }) as const;
  const { values } = parseArgs({
    options: {
      viewers: text("5000"),
      processes: text("1"),
      seconds: text("30"),
      signed: { type: "boolean" },
    },
  });
  return {
    viewers: positiveInteger(values.viewers),
    processes: positiveInteger(values.processes),
    seconds: positiveInteger(values.seconds),
    isSigned: values.signed === true,
  };
}, USAGE);

const event = await startEvent(setup);
try {
  const arrivalSeconds = setup.viewers / ARRIVALS_PER_SECOND;
  event.crowd.arrive(setup.viewers, arrivalSeconds * 1000);
  const allInSeconds = await event.allIn();
  await pause(SETTLE_MS);
  const steady = await event.measure(setup.seconds);

  const crashedAtMs = performance.now();
  await event.crash();
  await event.allIn();
  const allBackSeconds = (performance.now() - crashedAtMs) / 1000;
  await pause(SETTLE_MS);

  event.crowd.arrive(NEWCOMERS, 1000);
  const endBodies = event.withholdBodies(UNFINISHED_BODIES);
  const full = await event.measure(10);
  endBodies();

  const figures = {
    arrivalSeconds,
    allInSeconds,
    cpuUsPerViewerMinute: steady.cpuUs,
    busiestCore: steady.busiestCore,
    requestsPerViewerMinute: steady.requests,
    cdnRequestsPerViewerMinute: steady.cdnRequests,
    hashesInTime: steady.inTime,
    stunAnswered: steady.stunAnswered,
    allBackSeconds,
    refusedWhenFull: full.refused,
    hashesInTimeWhenFull: full.inTime,
    peakRssMb: event.peakRssMb(),
  };
  const results = Object.entries(figures).map(([name, value]) => [name, rounded(value)] as const);
  printTable(["Figure", "Measured"], results);
  console.log(
    JSON.stringify({ bench: "audience", ...setup, heapMb: HEAP_MB, ...Object.fromEntries(results) }),
  );
} finally {
  await event.stop();
}
