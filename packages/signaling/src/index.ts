export type { SignalingServer, SitePolicies } from "./api.ts";
export type { Backplane, BackplaneEvents, ConnectBackplane } from "./cluster/backplane.ts";
export { MemoryHub } from "./cluster/memory.ts";
export { DEFAULTS, type SignalingOptions } from "./config/assemble.ts";
export type { SignalingStats } from "./monitoring/stats.ts";
export type { AudienceStatus, Selection as AudienceSelection } from "./monitoring/status.ts";
export type { Runtime as Surroundings } from "./ports.ts";
export { startSignalingServer } from "./server.ts";
