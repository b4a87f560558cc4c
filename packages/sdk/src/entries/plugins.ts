// The plugins of every core.

export { admission } from "../plugins/admission/plugin.ts";
export { cpu } from "../plugins/cpu.ts";
export { debug } from "../plugins/debug/plugin.ts";
export { policy } from "../plugins/policy/plugin.ts";
export { nat } from "../plugins/reachability/nat-plugin.ts";
export { reachability } from "../plugins/reachability/plugin.ts";
export { reasons } from "../plugins/reports/reasons-plugin.ts";
export { reports } from "../plugins/reports/reports-plugin.ts";
export { overlay } from "../serverless/plugin.ts";
export { hints } from "../site/hints.ts";
export { prefetch } from "../site/prefetch/index.ts";
export { splitManifest } from "../site/split-manifest.ts";
export { chain } from "../video/chain/plugin.ts";
export { streams } from "../video/hashes/index.ts";
export { live } from "../video/live/index.ts";
export { watched } from "../video/watched/plugin.ts";
