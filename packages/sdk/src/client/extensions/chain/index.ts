// A live stream's listing as signed links that viewers pass on. `follower.ts` decides, `runner.ts` does it.
export { VERSION as version } from "../../../base/version.ts";
export { ChainRunner } from "./runner.ts";
