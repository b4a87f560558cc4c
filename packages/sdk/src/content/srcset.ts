import { lastOf } from "../base/compat.ts";
import type { RouteFile } from "./routes.ts";

/** What a browser chooses an image by. */
export interface Viewport {
  /** In CSS pixels. */
  readonly width: number;
  readonly pixelRatio: number;
  matches(mediaQuery: string): boolean;
}

/** For estimates outside a browser. */
export const DESKTOP: Viewport = {
  width: 1280,
  pixelRatio: 1,
  matches: (query) => /^[^,]*min-width[^)]*\)$/.test(query),
};

/** Of a responsive image, the candidate that the browser will probably choose: the smallest that is sharp on this screen. */
export function choosePaths(files: readonly RouteFile[], viewport: Viewport): string[] {
  return files.flatMap((file) => {
    if (typeof file === "string") return file;
    const { sizes = "", srcset = [] } = file.find(({ media }) => !media || viewport.matches(media)) ?? {};
    const width = slotWidth(sizes, viewport);
    const candidates = srcset
      .map(([path, size]) => ({ path, density: Number.parseFloat(size) / (size.endsWith("w") ? width : 1) }))
      .sort((a, b) => a.density - b.density);
    return (
      (candidates.find(({ density }) => density >= viewport.pixelRatio) ?? lastOf(candidates))?.path || []
    );
  });
}

/** Lengths other than `px` and `vw` count as the viewport's width. */
function slotWidth(sizes: string, { width, matches }: Viewport): number {
  for (const size of sizes.split(",")) {
    const parts = size.trim().split(/\s+/);
    const [, value, unit] = /^([\d.]+)(px|vw)$/.exec(parts.pop() ?? "") ?? [];
    if (parts.length > 0 && !matches(parts.join(" "))) continue;
    if (value) return unit === "px" ? Number(value) : (Number(value) * width) / 100;
  }
  return width;
}
