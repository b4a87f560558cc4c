import { join } from "node:path";

/** The repository's folder, with a trailing slash. */
export const root = join(import.meta.dirname, "../");
