// The plugins of every core.

export { admission } from "../client/admission/plugin.ts";
export { cpu } from "../client/cpu/plugin.ts";
export { debug } from "../client/debug/plugin.ts";
export { policy } from "../client/policy/plugin.ts";
export { nat } from "../client/reachability/nat-plugin.ts";
export { reachability } from "../client/reachability/plugin.ts";
export { reasons } from "../client/stats/reasons-plugin.ts";
export { reports } from "../client/stats/reports-plugin.ts";
export { overlay } from "../serverless/plugin.ts";
export { hints } from "../site/hints.ts";
export { prefetch } from "../site/prefetch/index.ts";
export { splitManifest } from "../site/split-manifest.ts";
export { chain } from "../video/chain/plugin.ts";
export { streams } from "../video/hashes/index.ts";
export { live } from "../video/live/index.ts";
export { watched } from "../video/watched/plugin.ts";
