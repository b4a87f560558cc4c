import { readFile } from "node:fs/promises";
import { join } from "node:path";
import type { ChannelClock } from "./live/channel.ts";
import type { OwnVideo } from "./video/own-video.ts";
import { playerFor, recipeFor } from "./video/recipe.ts";

/** The values that the server fills into the pages. */
export interface PageFacts {
  readonly signalUrl: string;
  readonly statusUrl: string;
  /** The folder of the video page's playlist. */
  readonly videoUrl: string;
  /** What is in that folder; undefined: the clip. */
  readonly video?: OwnVideo | undefined;
  /** The folder of the live page's playlist. */
  readonly liveUrl: string;
  /** Of the gallery, seconds. */
  readonly patience: number | undefined;
  readonly originMbit: number;
  readonly clock: ChannelClock;
}

const CLIP = {
  folder: join(import.meta.dirname, "../public/media/clip"),
  playlist: "index.m3u8",
};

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
  video,
  liveUrl,
  patience,
  originMbit,
  clock,
}: PageFacts): Record<string, string> {
  const why = clock.kind === "none" ? clock.why : "";
  return {
    signal: signalUrl,
    status: statusUrl,
    ...videoValues(videoUrl, video),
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

function videoValues(videoUrl: string, own: OwnVideo | undefined): Record<string, string> {
  const { playlist } = own ?? CLIP;
  const player = playerFor(playlist);
  const recipe = recipeFor(own ?? CLIP);
  return {
    playlist: videoUrl + encodeURIComponent(playlist),
    "player-script": player.script,
    "adapter-script": player.adapter,
    "video-kind": own ? "own" : "clip",
    "video-heading": own?.name ?? "Video on demand, peer to peer",
    "video-label": own?.name ?? "A flight past mountain ridges, from night to dusk",
    "video-lede": `${player.name} plays ${own ? "your video" : "three ABR renditions"}.`,
    ...(!own && { poster: "/generated/covers/video.png" }),
    "recipe-page": recipe.page,
    "recipe-signal": recipe.signalCommand,
    "recipe-files": recipe.filesCommands,
    "recipe-serve": recipe.serveCommands,
    "recipe-url": recipe.pageUrl,
    "recipe-convert": recipe.convertCommands,
  };
}

/** Replaces each `{{name}}`, escaped: it may be a file's name or a program's error output. An attribute without a value is left out. */
function fill(template: string, values: Readonly<Record<string, string>>): string {
  return template
    .replace(/ [a-z-]+="\{\{([a-z-]+)\}\}"/g, (attribute, name: string) => (name in values ? attribute : ""))
    .replace(/\{\{([a-z-]+)\}\}/g, (_, name: string) => escapeHtml(values[name] ?? ""));
}

function escapeHtml(text: string): string {
  const names: Record<string, string> = { "&": "&amp;", "<": "&lt;", ">": "&gt;", '"': "&quot;" };
  return text.replace(/[&<>"]/g, (character) => names[character] ?? character);
}
