import type { Trace } from "../../../test/simulator/audience/traces.ts";
import type { InternetOptions } from "./options.ts";

/** A home, whose viewers follow each other without a pause. Times are from the start of the round. */
export interface Seat {
  readonly upMbit: number;
  readonly uploads: boolean;
  readonly arrivalMs: number;
  /** When each of its viewers leaves. */
  readonly departuresMs: readonly number[];
  /** Its downlink, from its arrival on. */
  readonly trace?: Trace;
}

/** A live stream with ABR, and who watches it. */
export interface Audience {
  /** Of the renditions, lowest first. */
  readonly kbits: readonly number[];
  readonly segmentSeconds: number;
  readonly durationMs: number;
  readonly seats: readonly Seat[];
  readonly hasFadingWifi: boolean;
  /** A limit for all that the servers send. */
  readonly egressMbit?: number;
}

const STAY_MS = 60_000;
/** Nobody arrives this close to the end; the viewer before stays instead. */
const SHORTEST_STAY_MS = 20_000;

/** HD video from a CDN, for homes with unequal uplinks and for phones. Viewers come and go. */
export function evening({ durationMs = 120_000, segmentSeconds, scale }: InternetOptions): Audience {
  const seats = [20, 10, 5, 5, 5].map((upMbit, index): Seat => {
    const arrivalMs = index * 4000;
    const departuresMs: number[] = [];
    // The first stays differ, so that the departures are spread.
    for (let at = arrivalMs + STAY_MS + index * 5000; at + SHORTEST_STAY_MS <= durationMs; at += STAY_MS)
      departuresMs.push(at);
    return {
      upMbit: upMbit * scale,
      uploads: index < 3,
      arrivalMs,
      departuresMs: [...departuresMs, durationMs],
    };
  });
  const kbits = [800, 2000, 4000].map((kbit) => Math.round(kbit * scale));
  return { kbits, segmentSeconds, durationMs, seats, hasFadingWifi: true };
}

/** Six viewers arrive within 3 s, at an origin that has the bandwidth for two. */
export function fullOrigin({ durationMs = 80_000, segmentSeconds, world }: InternetOptions): Audience {
  const seats = Array.from(
    { length: 6 },
    (_, index): Seat => ({
      upMbit: world.upMbit,
      uploads: true,
      arrivalMs: index * 500,
      departuresMs: [durationMs],
    }),
  );
  return { kbits: [200, 600, 1500], segmentSeconds, durationMs, seats, hasFadingWifi: false, egressMbit: 3 };
}

const STEADY_SEATS = 2;

/** A viewer for each recorded downlink, beside two on steady links, who join first. */
export function traced({ durationMs = 120_000, segmentSeconds, world, traces }: InternetOptions): Audience {
  const seats = [...Array<undefined>(STEADY_SEATS), ...traces].map(
    (trace, index): Seat => ({
      upMbit: world.upMbit,
      uploads: true,
      arrivalMs: index * 1000,
      departuresMs: [durationMs],
      ...(trace && { trace }),
    }),
  );
  return { kbits: [300, 750, 1500], segmentSeconds, durationMs, seats, hasFadingWifi: false };
}
