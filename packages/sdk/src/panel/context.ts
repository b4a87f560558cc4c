import type { RivuletError } from "../base/errors.ts";
import { second } from "../base/time.ts";
import type { RivuletEvents } from "../client/events.ts";
import type { Sharing } from "../client/policy/sharing.ts";
import type { RivuletStats } from "../client/stats/statistics.ts";
import type { Advice } from "../protocol/advice/causes.ts";
import type { AllWords } from "./words.ts";

/** What the panel reads: a `Rivulet`, or anything of its shape. */
export interface PanelSource {
  readonly stats: RivuletStats;
  readonly state: string;
  readonly sharing?: Sharing | undefined;
  /** Why everything comes from the origin, when it does. */
  readonly error: RivuletError | undefined;
  /** This tab's role where the browser's tabs share one engine. */
  readonly role?: "leader" | "follower" | undefined;
  on<Name extends keyof RivuletEvents>(
    name: Name,
    listener: (event: RivuletEvents[Name]) => void,
  ): () => void;
}

/** Read once for all parts, since the source computes its stats whenever they are read. */
export interface Snapshot extends Pick<PanelSource, "stats" | "state" | "sharing"> {
  /** Why the page saves nothing. */
  readonly found: readonly Advice[];
  /** The page lets its files wait for peers. */
  readonly isPatient?: boolean;
}

/** One part of the panel. */
export interface Part {
  readonly element: HTMLElement;
  update(now: Snapshot): void;
}

/** Adds a listener for as long as the panel is open. */
export type Listen = <Name extends keyof RivuletEvents>(
  name: Name,
  listener: (event: RivuletEvents[Name]) => void,
) => void;

/** What all parts share: the words, number formats, and the colours of peers. */
export type PanelContext = ReturnType<typeof createContext>;

const PEER_COLOURS = 6;

export function createContext(language: string, words: AllWords) {
  const formatter = (options: Intl.NumberFormatOptions) => new Intl.NumberFormat(language, options);
  const whole = formatter({ maximumFractionDigits: 0 });
  const threeDigits = formatter({ minimumSignificantDigits: 3, maximumSignificantDigits: 3 });
  const decimals = formatter({ maximumFractionDigits: 2 });
  const percents = formatter({ style: "percent" });
  const times = new Intl.DateTimeFormat(language, { timeStyle: "medium", hourCycle: "h23" });
  const units = words.units.split(" ");
  /** Peers in the order in which they were first shown. */
  const indices = new Map<string, number>();

  /** "21.8 MB": decimal units, three digits. */
  const bytes = (count: number): string => {
    let value = count;
    let unit = 0;
    while (value >= 999.5 && unit < units.length - 1) {
      value /= 1000;
      unit++;
    }
    return `${(unit ? threeDigits : whole).format(value)}\u00a0${units[unit]}`;
  };

  return {
    words,
    /** The word for a stable name, such as that of a state; the name itself when there is none. */
    label: (kind: "state" | "tracker" | "group", name: string) =>
      (words as Readonly<Record<string, string>>)[`${kind}:${name}`] ?? name,
    bytes,
    rate: (bytesPerSecond: number) => `${bytes(bytesPerSecond)}/s`,
    seconds: (ms: number) => `${(ms < 10 * second ? decimals : whole).format(ms / second)}\u00a0s`,
    bitrate: (bitsPerSecond: number) => `${decimals.format(bitsPerSecond / 1e6)}\u00a0Mbit/s`,
    /** Rounded, but 0 % and 100 % only when that is exact. */
    percent: (ratio: number) => {
      if (ratio > 0 && ratio < 0.01) return `<\u00a0${percents.format(0.01)}`;
      return ratio > 0.99 && ratio < 1 ? `>\u00a0${percents.format(0.99)}` : percents.format(ratio);
    },
    count: whole.format,
    time: times.format,
    /** The first six peers of a visit have different colours, which later ones share. */
    colourOf: (peer: string) => {
      const index = indices.get(peer) ?? indices.size;
      indices.set(peer, index);
      return `peer-${index % PEER_COLOURS}`;
    },
  };
}

/** The start of a peer's id, which is enough to tell peers apart. */
export function shortPeer(peer: string): string {
  return peer.slice(0, 4);
}
