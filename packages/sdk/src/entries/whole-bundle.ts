import type { Bundle } from "../client/bundle.ts";
import { prepareEngine } from "../client/engine-worker/local-engine.ts";
import { MESSAGES_VERSION } from "../client/engine-worker/messages.ts";
import { pageQuality } from "../client/quality/page-quality.ts";
import * as plugins from "./plugins.ts";

/** All but the extensions. */
export const WHOLE_BUNDLE: Bundle = {
  plugins,
  workerScript: async () => ({ MESSAGES_VERSION, prepareEngine }),
  quality: (sizeOf, onChange) => pageQuality()?.reader(sizeOf, onChange),
};
