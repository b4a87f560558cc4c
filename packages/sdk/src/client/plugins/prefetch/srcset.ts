/** What a browser chooses an image by. */
export interface Viewport {
  /** In CSS pixels. */
  readonly width: number;
  readonly pixelRatio: number;
  matches(mediaQuery: string): boolean;
}

export function browserViewport(): Viewport {
  return {
    width: globalThis.innerWidth ?? 0,
    pixelRatio: globalThis.devicePixelRatio ?? 1,
    matches: (query) => globalThis.matchMedia?.(query).matches ?? true,
  };
}

/** The candidate that the browser will probably choose: the smallest that is sharp on this screen. */
export function chooseSource(
  { srcset, sizes = "", src }: { srcset: string; sizes?: string | undefined; src?: string | undefined },
  viewport: Viewport,
): string | undefined {
  const width = slotWidth(sizes, viewport);
  // A URL may contain commas, but does not end with one.
  const found = srcset.matchAll(/([^\s,]\S*?)(?:,+(?:\s|$)|\s+([\d.]+)([wx])|\s|$)/g);
  const candidates = Array.from(found, ([, url, value = "1", unit]) => ({
    url,
    density: unit === "w" ? Number(value) / width : Number(value),
  }));
  if (src && !/\dw\b/.test(srcset)) candidates.push({ url: src, density: 1 });
  candidates.sort((a, b) => a.density - b.density);
  return (candidates.find(({ density }) => density >= viewport.pixelRatio) ?? candidates.at(-1))?.url;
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
