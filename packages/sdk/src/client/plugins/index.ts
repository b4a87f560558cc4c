// The registry: one line for each plugin. Its comment is the `PluginNeed`, by which the build puts it into a script.

export { admission } from "./admission/index.ts"; // need: auth
export { chain } from "./chain/index.ts"; // need: live
export { debug } from "./debug/index.ts"; // need: debug
export { hints } from "./hints/index.ts"; // need: manifest
export { live } from "./live/index.ts"; // need: live
export { nat } from "./nat/index.ts"; // need: always
export { overlay } from "./overlay/index.ts"; // need: always
export { parts } from "./parts/index.ts"; // need: manifest
export { policy } from "./policy/index.ts"; // need: always
export { prefetch } from "./prefetch/index.ts"; // need: manifest
export { reachability } from "./reachability/index.ts"; // need: always
export { reasons } from "./reasons/index.ts"; // need: always
export { reports } from "./reports/index.ts"; // need: always
export { streams } from "./streams/index.ts"; // need: player
