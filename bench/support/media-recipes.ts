/** How one stream is encoded. All fields go into the name of its cache folder. */
export interface MediaRecipe {
  readonly name: string;
  readonly segments: number;
  readonly segmentSeconds: number;
  readonly container: Container;
  readonly renditions: readonly Rendition[];
}

export type Container = "fmp4" | "ts";

export interface Rendition {
  readonly name: string;
  readonly width: number;
  readonly height: number;
  /** Of the video track, which is padded to it so that all segments have the same size. */
  readonly videoBitsPerSecond: number;
}

export const AUDIO_BITS_PER_SECOND = 64_000;

// Low resolution: the bench measures the network, and six viewers decode on the same few cores.
const MAIN: Rendition = { name: "main", width: 426, height: 240, videoBitsPerSecond: 1_500_000 };

/** Two minutes, 0.8 MB a segment. */
export function video(container: Container): MediaRecipe {
  return { name: "video", segments: 30, segmentSeconds: 4, container, renditions: [MAIN] };
}

/** The same in segments of a second, for a live window that moves fast. */
export function brisk(container: Container): MediaRecipe {
  return { name: "brisk", segments: 120, segmentSeconds: 1, container, renditions: [MAIN] };
}

/** 2 MB a segment, and enough of them for a live manifest of the full length. */
export function broadcast(container: Container): MediaRecipe {
  const renditions = [{ ...MAIN, videoBitsPerSecond: 3_940_000 }];
  return { name: "broadcast", segments: 96, segmentSeconds: 4, container, renditions };
}

/** Three renditions to choose from. */
export function ladder(container: Container): MediaRecipe {
  return {
    name: "ladder",
    segments: 30,
    segmentSeconds: 4,
    container,
    renditions: [
      { name: "low", width: 320, height: 180, videoBitsPerSecond: 400_000 },
      { name: "middle", width: 426, height: 240, videoBitsPerSecond: 1_200_000 },
      { name: "high", width: 640, height: 360, videoBitsPerSecond: 2_800_000 },
    ],
  };
}

/** 4 MB a segment, more than an uplink of 1 Mbit/s carries in half a minute. */
export function heavy(container: Container): MediaRecipe {
  return {
    name: "heavy",
    segments: 12,
    segmentSeconds: 4,
    container,
    renditions: [{ name: "main", width: 640, height: 360, videoBitsPerSecond: 7_900_000 }],
  };
}
