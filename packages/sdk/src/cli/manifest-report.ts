import { someOf } from "../base/names.ts";
import { summarizeNames } from "../platform/node/published-names.ts";
import type { Terminal } from "./command.ts";
import { type BuildOptions, type BuiltManifest, buildManifest } from "./manifest-builder.ts";
import { startProgress } from "./progress.ts";

/** As `buildManifest`, and shows the progress of hashing on this stream, if there is one. */
export async function buildWithProgress(
  options: BuildOptions,
  stream: Terminal["stderr"] | false,
): Promise<BuiltManifest> {
  let progress: ReturnType<typeof startProgress> | undefined;
  try {
    return await buildManifest({
      ...options,
      onPlan: (plan) => {
        options.onPlan?.(plan);
        if (stream) progress = startProgress(stream, plan);
      },
      onBytes: (bytes) => progress?.advance(bytes),
    });
  } finally {
    progress?.stop();
  }
}

/** Sentences on what a manifest leaves out although nobody excluded it. */
export function omissions({ skippedLinks, privateNames }: BuiltManifest, directory: string): string[] {
  return [
    skippedLinks > 0 && `Skipped ${skippedLinks} symbolic link(s) that point outside ${directory}.`,
    privateNames.length > 0 &&
      `Excluded as private: ${someOf(summarizeNames(privateNames))}; --include lists them.`,
  ].filter((sentence) => sentence !== false);
}
