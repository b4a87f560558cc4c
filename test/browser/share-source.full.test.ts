import { BrowserShareSource } from "#sdk/share/browser/file-source.ts";
import type { ShareSource } from "#sdk/share/transfer/ports.ts";
import { describeShareSource } from "../contracts/share-source.ts";
import { describe, it } from "./mocha.ts";
import { closing, newWorker } from "./share-stage.ts";

describeShareSource("BrowserShareSource of files in memory", {
  open: async (files) => {
    const worker = newWorker();
    const chosen = files.map(({ path, bytes }) => ({ path, file: new File([bytes], path) }));
    const source = new BrowserShareSource(chosen, worker) satisfies ShareSource;
    return { source: closing(source, worker) };
  },
  describe,
  it,
});
