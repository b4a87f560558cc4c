import type Hls from "hls.js";
import type { HlsConfig } from "hls.js";
import type { GuardedSource } from "./guarded-source.ts";
import type { HlsLoadOptions } from "./hls-loader.ts";
import { plainChanges, sharedLoad } from "./hls-request.ts";
import { leftToPlayer } from "./segment-request.ts";

type FragmentLoader = NonNullable<HlsConfig["fLoader"]>;

/** hls.js's own loader, once its `load` was called. */
interface XhrLoader extends Pick<HlsLoadOptions, "context" | "config" | "callbacks" | "stats"> {
  readonly loader: XMLHttpRequest | null;
}

interface CustomLoaderOptions {
  readonly source: GuardedSource;
  readonly player: Hls | undefined;
  /** True when Rivulet begins to load a segment, and false when it hands that back. */
  readonly onShared?: (isShared: boolean) => void;
}

/** A loader that replaces one of these needs the real request. */
const OWN_METHODS = ["openAndSendXhr", "readystatechange"];
/** After this many segments without a request of hls.js's loader, none will come. */
const MAX_UNSEEN = 3;
/** How many of those each loader has left. Infinite after one such request. */
const UNSEEN_LEFT = new WeakMap<FragmentLoader, number>();

/**
 * A page's own `loader` or `fLoader` mostly extends or wraps hls.js's loader, to change URLs or responses. Rivulet takes
 * the place of that loader's request, so the page's code runs before and after it as usual.
 */
export function throughRivulet(
  Custom: FragmentLoader,
  { source, player, onShared }: CustomLoaderOptions,
): FragmentLoader {
  return new Proxy(Custom, {
    construct(target, [given]: [HlsConfig], subclass) {
      const left = UNSEEN_LEFT.get(Custom) ?? MAX_UNSEEN;
      // At the start, hls.js creates several loaders before the first one makes its request.
      if (!player || player.media?.readyState) UNSEEN_LEFT.set(Custom, left - 1);
      if (left === 0)
        leftToPlayer(
          "has a loader or fLoader that sends its own requests",
          " Extend Hls.DefaultConfig.loader, and only wrap its load().",
        );
      async function xhrSetup(
        this: XhrLoader | undefined,
        ...args: Parameters<NonNullable<HlsConfig["xhrSetup"]>>
      ) {
        const [xhr] = args;
        const changes = await plainChanges(xhr, () => given.xhrSetup?.apply(this as never, args));
        // Older versions of hls.js do not pass their loader as `this`.
        const inner: XhrLoader | undefined = [this, loader, ...Object.values(loader)].find(
          (one) => one?.loader === xhr,
        );
        // The page's loader may also request something else, such as a token.
        if (inner?.context?.responseType !== "arraybuffer" || !isPlain(inner)) return;
        UNSEEN_LEFT.set(Custom, Number.POSITIVE_INFINITY);
        const { context, config, callbacks, stats } = inner;
        if (!changes || stats.aborted) return;
        onShared?.(true);
        await new Promise<void>((fallBack) => {
          const load = sharedLoad(
            { source, context, config, callbacks, stats, isProgressive: false, xhr, fallBack },
            player,
            changes,
          );
          if (!load) return fallBack();
          const { abort } = xhr;
          xhr.abort = () => {
            load.destroy();
            abort.call(xhr);
          };
        });
        // hls.js sends the request now.
        onShared?.(false);
      }
      const loader = Reflect.construct(target, [{ ...given, xhrSetup }], subclass);
      return loader;
    },
  });
}

/** Compares along the prototype chain, because the page may have replaced `Hls.DefaultConfig.loader` too. */
function isPlain(loader: object): boolean {
  const parent = Object.getPrototypeOf(loader);
  const isInherited = OWN_METHODS.every((name) => Reflect.get(loader, name) === parent[name]);
  return !parent.openAndSendXhr || (isInherited && isPlain(parent));
}
