export { adviceForAudience } from "./advice/audience-advice.ts";
export { type Advice, CAUSES, type CauseName } from "./advice/causes.ts";
export { type Evidence, rankCauses } from "./advice/rank.ts";
export { urlsDiffer } from "./advice/server-advice.ts";
export { decodeFrame, encodeFrame, type Frame } from "./frame.ts";
export * from "./limits.ts";
export * from "./signaling/index.ts";
