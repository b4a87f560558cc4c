/** What plays the stream: hls.js by itself, with Rivulet, or with P2P Media Loader. */
export const ENGINES = ["plain", "rivulet", "p2pml"] as const;

export type Engine = (typeof ENGINES)[number];
