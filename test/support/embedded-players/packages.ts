import { join } from "node:path";

/** The folder with the players' packages. `npm test` installs them for a test that imports this. */
export const EMBEDDED_PLAYERS = join(import.meta.dirname, "node_modules/");
