import type { Logger } from "#signaling/monitoring/logger.ts";

export const SILENT_LOGGER: Logger = { debug() {}, info() {}, warn() {}, error() {} };
