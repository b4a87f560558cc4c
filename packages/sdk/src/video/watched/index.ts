// `rivulet-watched.js`, for the option `seedWatched`: a page seeds the titles that earlier pages have stored.

export { VERSION as version } from "../../base/version.ts";
export { WatchedSeeder } from "./seeder.ts";
export { start } from "./waiting.ts";
