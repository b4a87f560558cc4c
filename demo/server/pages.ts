import { readFile } from "node:fs/promises";
import type { ChannelClock } from "./live/channel.ts";

/** The values that the server fills into the pages. */
export interface PageFacts {
  readonly signalUrl: string;
  readonly statusUrl: string;
  /** The folder of the video page's playlist. */
  readonly videoUrl: string;
  /** The same for the live page. */
  readonly liveUrl: string;
  /** Of the gallery, seconds. */
  readonly patience: number | undefined;
  readonly originMbit: number;
  readonly clock: ChannelClock;
}

const PAGES = [
  "index.html",
  "gallery.html",
  "video.html",
  "live.html",
  "share.html",
  "together.html",
  "network.html",
  "device.html",
];

/** The pages' text, by URL path, from their templates in `directory`. */
export async function renderPages(directory: string, facts: PageFacts): Promise<Map<string, Uint8Array>> {
  const rendered = await Promise.all(
    PAGES.map(async (name) => {
      const template = await readFile(`${directory}${name}`, "utf8");
      return [`/${name}`, new TextEncoder().encode(fill(template, valuesOf(facts)))] as const;
    }),
  );
  return new Map([...rendered, ["/share.json", shareSettings(facts)] as const]);
}

/** `/share.json`, which the share page, `rivulet get` and `rivulet room` read. */
function shareSettings({ signalUrl }: PageFacts): Uint8Array {
  return new TextEncoder().encode(JSON.stringify({ signal: signalUrl }));
}

function valuesOf({
  signalUrl,
  statusUrl,
  videoUrl,
  liveUrl,
  patience,
  originMbit,
  clock,
}: PageFacts): Record<string, string> {
  const why = clock.kind === "none" ? clock.why : "";
  return {
    signal: signalUrl,
    status: statusUrl,
    video: videoUrl,
    live: liveUrl,
    ...(patience !== undefined && {
      "patience-ms": String(patience * 1000),
      "patience-note": `Requests wait up to ${patience}\u00a0s for peers.`,
    }),
    "origin-mbit": String(originMbit),
    clock: clock.kind,
    "no-clock": why,
  };
}

/** Replaces each `{{name}}`, escaped: it may be a program's error output. An attribute without a value is left out. */
function fill(template: string, values: Readonly<Record<string, string>>): string {
  return template
    .replace(/ [a-z-]+="\{\{([a-z-]+)\}\}"/g, (attribute, name: string) => (name in values ? attribute : ""))
    .replace(/\{\{([a-z-]+)\}\}/g, (_, name: string) => escapeHtml(values[name] ?? ""));
}

function escapeHtml(text: string): string {
  const names: Record<string, string> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" };
  return text.replace(/[&<>"]/g, (character) => names[character] ?? character);
}
