// biome-ignore lint/style/noRestrictedImports: the one import, which gives every property its seed.
import * as fc from "fast-check";
import { SEED } from "./seeds.ts";

fc.configureGlobal({ seed: SEED });

export { fc };
