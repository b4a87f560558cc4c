import { addCore } from "./content/ffmpeg.ts";
import { addDocuments } from "./content/pdfjs.ts";
import { addArchive } from "./content/pmtiles.ts";
import { addEpisodes } from "./content/podcast.ts";
import type { Project } from "./content/project.ts";
import { addModels } from "./content/three.ts";
import { addArticles } from "./content/vitepress.ts";

/** Each has its pages in `projects/NAME`, and its content in `content/NAME.ts`. */
export const SITE_NAMES = ["vitepress", "three", "ffmpeg", "pdfjs", "pmtiles", "podcast"] as const;
export type SiteName = (typeof SITE_NAMES)[number];

export interface SiteDefinition {
  readonly addContent: (project: Project) => void | Promise<void>;
  readonly bundler: "vite" | "vitepress";
  /** What the owner adds to `rivulet prepare DIR --signal URL`. */
  readonly flags?: readonly string[];
  /** Whether the targets for a prefetched second page apply. */
  readonly prefetches?: true;
  /** A compressible file, for which the seeders' uplink is compared with its gzipped size. */
  readonly compressible?: string;
}

/** For a site whose pages all load the same files. */
const NO_PREFETCH = ["--set", "prefetch-bytes=0"];

export const SITES: Readonly<Record<SiteName, SiteDefinition>> = {
  vitepress: { addContent: addArticles, bundler: "vitepress", flags: ["--mark"], prefetches: true },
  three: { addContent: addModels, bundler: "vite", prefetches: true },
  ffmpeg: {
    addContent: addCore,
    bundler: "vite",
    flags: NO_PREFETCH,
    compressible: "/core/ffmpeg-core.wasm",
  },
  pdfjs: { addContent: addDocuments, bundler: "vite", flags: ["--set", "prefetch=/documents/"] },
  pmtiles: { addContent: addArchive, bundler: "vite", flags: NO_PREFETCH },
  podcast: { addContent: addEpisodes, bundler: "vite", flags: ["--set", "prefetch=/episodes/"] },
};
