import { RivuletError } from "../../base/errors.ts";
import type { Extensions, LoadExtension } from "./index.ts";

const IMPORTS: { readonly [Name in keyof Extensions]: () => Promise<Extensions[Name]> } = {
  chain: () => import("./chain/index.ts"),
  ipfs: () => import("./ipfs/index.ts"),
  network: () => import("./overlay/index.ts"),
};

/** Stands for `extensions.ts` in `@rivulet/sdk/lazy`, for bundlers that split their output. */
export const loadExtension: LoadExtension = (name) =>
  IMPORTS[name]().catch((cause: unknown) => {
    const message = `Rivulet's part "${name}" cannot be loaded: publish all files that your bundler wrote.`;
    throw new RivuletError("unsupported-browser", message, { cause });
  });
