// What a live audience costs the server: a flash crowd, steady viewing, a full server, and a crash.
import { setTimeout as pause } from "node:timers/promises";
import { parseArgs } from "node:util";
import { positiveInteger, readArguments } from "./support/arguments.ts";
import { HEAP_MB, startEvent } from "./support/audience/event.ts";
import { rounded } from "./support/results.ts";

const SETTLE_MS = 6000;
const MAX_RECOVERY_TRIES = 45;
const NEWCOMERS = 250;
const UNFINISHED_BODIES = 500;
const USAGE =
  "npm run bench -- audience [--viewers 5000] [--processes 1] [--seconds 30] [--rate 500] [--signed] [--parts] [--unlisted] [--watched 8] [--titles 200]";

const setup = readArguments(() => {
  const text = (value: string) => ({ type: "string", default: value }) as const;
  const { values } = parseArgs({
    options: {
      viewers: text("5000"),
      processes: text("1"),
      seconds: text("30"),
      rate: text("500"),
      signed: { type: "boolean" },
      parts: { type: "boolean" },
      unlisted: { type: "boolean" },
      watched: { type: "string" },
      titles: text("200"),
    },
  });
  return {
    viewers: positiveInteger(values.viewers),
    processes: positiveInteger(values.processes),
    seconds: positiveInteger(values.seconds),
    arrivalsPerSecond: positiveInteger(values.rate),
    isSigned: values.signed === true,
    hasParts: values.parts === true,
    isUnlisted: values.unlisted === true,
    watched: values.watched === undefined ? 0 : positiveInteger(values.watched),
    titles: positiveInteger(values.titles),
  };
}, USAGE);

const figures: Record<string, number> = {};
function note(some: Record<string, number>): void {
  for (const [name, value] of Object.entries(some)) {
    figures[name] = rounded(value);
    console.log(name.padEnd(28), figures[name]);
  }
}

const event = await startEvent(setup);
try {
  const arrivalSeconds = setup.viewers / setup.arrivalsPerSecond;
  const idleCpuMs = event.cpuMs();
  event.crowd.arrive(setup.viewers, arrivalSeconds * 1000);
  const allInSeconds = await event.allIn();
  const { requests, inTime, segments } = event.crowd.counts;
  note({
    arrivalSeconds,
    allInSeconds,
    cpuMsPerJoin: (event.cpuMs() - idleCpuMs) / setup.viewers,
    requestsPerJoin: requests / setup.viewers,
    hashesInTimeWhileJoining: inTime / segments,
  });
  await pause(SETTLE_MS);
  const steady = await event.measure(setup.seconds);
  note({
    cpuUsPerViewerMinute: steady.cpuUs,
    busiestCore: steady.busiestCore,
    requestsPerViewerMinute: steady.requests,
    cdnRequestsPerViewerMinute: steady.cdnRequests,
    hashesInTime: steady.inTime,
    stunAnswered: steady.stunAnswered,
    liveHeapMb: await event.heapMb(),
  });
  const { swarms, accepted, refused } = event.crowd.watched;
  if (setup.watched > 0) note({ watchedSwarms: swarms, watchedAccepted: accepted, watchedRefused: refused });

  const crashedAtMs = performance.now();
  await event.crash();
  await event.allIn();
  note({ allBackSeconds: (performance.now() - crashedAtMs) / 1000 });
  for (let tries = 0; !((await event.measure(2)).inTime >= 0.99); tries++)
    if (tries > MAX_RECOVERY_TRIES) throw new Error("The viewers do not get their hashes back.");
  note({ hashesBackSeconds: (performance.now() - crashedAtMs) / 1000 });
  await pause(SETTLE_MS);

  event.crowd.arrive(NEWCOMERS, 1000);
  const endBodies = event.withholdBodies(UNFINISHED_BODIES);
  const full = await event.measure(10);
  endBodies();
  note({ refusedWhenFull: full.refused, hashesInTimeWhenFull: full.inTime, peakRssMb: event.peakRssMb() });
  console.log(JSON.stringify({ bench: "audience", ...setup, heapMb: HEAP_MB, ...figures }));
} finally {
  await event.stop();
}
