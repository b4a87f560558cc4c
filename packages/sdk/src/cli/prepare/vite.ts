import { resolve } from "node:path";
import { readArguments, type Values } from "../command.ts";
import { prepareCommand, readSiteOptions } from "./prepare.ts";
import { prepareSite } from "./prepare-site.ts";

/** The options of `rivulet prepare`. */
export interface RivuletViteOptions {
  /** The signaling server; by default `RIVULET_SIGNAL`. */
  readonly signal?: string;
  /** The tag's attributes without `data-`, such as `{ consent: "required" }`. */
  readonly set?: Readonly<Record<string, string | number | boolean>>;
  /** Any other flags, such as `["--exclude", "drafts"]`. */
  readonly flags?: readonly string[];
}

interface ViteConfig {
  readonly root: string;
  readonly base: string;
  readonly build: { readonly outDir: string; readonly ssr?: boolean | string };
}

/** A Vite plugin that runs `rivulet prepare` inside the build. A `base` that is a full URL is passed as `--cdn`. */
export function rivulet({ signal, set = {}, flags = [] }: RivuletViteOptions = {}): { name: string } {
  const args = Object.entries(set).map(([name, value]) => `--set=${name}=${value}`);
  if (signal) args.push(`--signal=${signal}`);
  const values: Values<typeof prepareCommand.options> = readArguments(
    [...args, ...flags],
    prepareCommand.options,
  ).values;
  let config: ViteConfig;
  let written: string | undefined;
  const withBase = (): typeof values => {
    const { base } = config;
    if (/^(https?:)?\/\//i.test(base)) return { ...values, cdn: [base, ...(values.cdn ?? [])] };
    return base.startsWith("/") ? { base, ...values } : values;
  };
  const last = (handler: () => Promise<void>) => ({ order: "post", sequential: true, handler });
  const plugin = {
    name: "rivulet",
    apply: "build",
    enforce: "post",
    configResolved(resolved: ViteConfig) {
      config = resolved;
    },
    // The pages get their tag before a precache list is made of them.
    writeBundle: last(async () => {
      if (config.build.ssr) return;
      written = resolve(config.root, config.build.outDir);
      await prepareSite({ ...(await readSiteOptions(written, withBase())), scripts: new Map() });
    }),
    // The scripts come after it: a precache would make every visitor download all of them.
    closeBundle: last(async () => {
      if (written)
        await prepareCommand.run({ values: withBase(), positionals: [written], terminal: process });
    }),
  };
  return plugin;
}
