/** A benchmark or simulation whose figures the manual shows. */
export interface Measurement {
  /** The npm script. */
  readonly script: "bench" | "sim";
  /** Its arguments. `TRACES` stands for the folder of the recorded downlinks. */
  readonly args: string;
  /** A simulation runs once for each seed from 1 to this. */
  readonly seeds?: number;
}

export const TRACES = "TRACES";

const bench = (args: string): Measurement => ({ script: "bench", args });
const sim = (args: string, seeds: number): Measurement => ({ script: "sim", args, seeds });

const PUFFER = `--traces ${TRACES}/puffer.json --pick 26,29,79`;
const SLOW_LADDER = "--kbit 300,750,1200,1850,2850,4300";
const SEEDS_WATCHED = "--watched on --quota 2048";

/** The benchmarks run first, one at a time. The simulations then share all cores, so the longest come first. */
export const MEASUREMENTS: Readonly<Record<string, Measurement>> = {
  hd: bench("internet evening --scale 0.625 --runs 3"),
  distant: bench("internet evening --scale 0.625 --rtt 80 --loss 0.3 --runs 2"),
  vod: bench("internet vod --service --p2pml --plain --only mappedVod,serviceVod,p2pmlVod,plainVod --runs 2"),
  fullOrigin: bench("internet full-origin --runs 2"),
  slowHls: bench(`internet traces ${PUFFER} --only traces,p2pmlTraces,plainTraces --runs 2`),
  slowVideojs: bench(`internet traces ${PUFFER} --only videojsTraces,plainVideojsTraces --runs 2`),
  desktopStart: bench("internet visitor --only desktopStart --runs 11"),
  phoneStart: bench("internet visitor --only phoneStart --runs 5"),
  playback: bench("internet visitor --only playback --runs 3"),
  longVideo: bench("internet visitor --only longVideo --runs 1"),
  file: bench("internet first-visit --only bundle,brotliBundle --runs 2"),
  fileOnBusyDevice: bench("internet first-visit --only busyBundle --runs 2"),
  fileAtHalf: bench("internet first-visit --only bundle --down 25 --up 5 --runs 2"),
  // At 50 Mbit/s, a whole file from peers fills two slow cores.
  patientFile: bench("internet first-visit --only patientBundle --down 25 --up 5 --runs 2"),
  returning: bench("internet first-visit --only returning --runs 3"),
  filmStart: bench("internet first-visit --only filmStart --runs 3"),
  server: bench("audience --viewers 8000 --rate 150 --seconds 300"),
  serverParts: bench("audience --viewers 3000 --rate 150 --seconds 60 --parts"),
  serverUnlisted: bench("audience --viewers 600 --rate 150 --seconds 60 --unlisted"),
  serverWatched: bench("audience --viewers 5000 --rate 150 --seconds 60 --watched 8"),
  signaling: bench("signaling --announcers 1000"),
  share: bench("share --crowds 4"),
  room: bench("room --rounds 5"),
  lowLatency: bench("internet low-latency --only mappedLowLatency,plainLowLatency --runs 1"),
  tv: bench("internet weak --only tv,plainTv --seconds 150 --runs 1"),
  fasterTv: bench("internet weak --only tv,plainTv --throttle 3 --seconds 150 --runs 1"),
  weak: bench("internet weak --only weak,plainWeak --up 100 --down 100 --runs 2"),
  sites: bench("sites --scenario default"),
  abr: bench("abr --runs 3"),
  capacity: bench("capacity"),
  largeFile: bench("large-file"),
  largeSite: bench("large-site"),
  liveServers: bench("live-servers"),
  manifest: bench("manifest"),
  nat: bench("nat"),
  nativeHls: bench("native-hls"),
  noSignaling: bench("no-signaling"),
  players: bench("players --rounds 1"),
  poison: bench("poison --cases bits --runs 1"),

  largeCatalogueWatched: sim(`catalogue --peers 1000 --seconds 60 ${SEEDS_WATCHED}`, 1),
  largeCatalogue: sim("catalogue --peers 1000 --seconds 60", 1),
  catalogueWatched: sim(`catalogue --peers 100 ${SEEDS_WATCHED}`, 3),
  catalogue: sim("catalogue --peers 100", 3),
  catalogueLargeStore: sim("catalogue --peers 100 --quota 2048", 3),
  catalogueSmallStore: sim("catalogue --peers 100 --watched on", 3),
  mixed: sim("event --peers 200 --origin 4000 --homes mixed", 3),
  city: sim("event --peers 200 --origin 4000", 3),
  crowdedOrigin: sim("event --peers 200", 3),
  parts: sim("low-latency --peers 100 --kbit 600,1200,2500", 1),
  evening: sim("evening", 10),
  steadyEvening: sim("evening --fades off", 10),
  oboe: sim(`traces --traces ${TRACES}/oboe.json ${SLOW_LADDER}`, 4),
  oboeVod: sim(`traces --traces ${TRACES}/oboe.json ${SLOW_LADDER} --video vod`, 4),
  puffer: sim(`traces --traces ${TRACES}/puffer.json ${SLOW_LADDER}`, 4),
  fcc: sim(`traces --traces ${TRACES}/fcc.json`, 4),
  fccVod: sim(`traces --traces ${TRACES}/fcc.json --video vod`, 4),
  lte: sim(`traces --traces ${TRACES}/lte.json`, 4),
};

/** As a reader would type it. */
export function commandOf({ script, args }: Measurement): string {
  return `npm run ${script} -- ${args}`;
}
