import type { ScriptLoader } from "../page/tag/script-loader.ts";
import { warnInConsole } from "../platform/console.ts";
import { within } from "../platform/timers.ts";
import { INIT_WAIT_MS, isPlaylist, mayBeOpaqueInit } from "./media-urls.ts";
import type { NativeHls, NativeHlsParts } from "./native-hls/native-hls.ts";
import type { MediaMessage, MediaReply, ToPage } from "./service-worker/messages.ts";
import { startedMedia } from "./started-media.ts";

/** Loads `rivulet-native.js` once the browser's own player loads an HLS playlist, and passes it that player's requests. */
export function watchNativeHls(
  container: ServiceWorkerContainer,
  scripts: Pick<ScriptLoader, "load">,
  parts: NativeHlsParts,
): void {
  let loading: Promise<void> | undefined;
  let player: NativeHls | undefined;
  const load = async () => {
    parts.announce(true);
    try {
      player = ((await scripts.load("native")) as typeof import("./native-hls/index.ts")).openNativeHls(
        parts,
      );
    } catch (error) {
      parts.announce(false);
      warnInConsole(error);
    }
  };
  const receive = async (message: MediaMessage, port: MessagePort | undefined) => {
    if (!loading && [message.request.url, ...startedMedia()].some(isPlaylist)) loading = load();
    if (loading && !player && port && mayBeOpaqueInit(message.request)) await within(INIT_WAIT_MS, loading);
    if (player) return player.receive(message, port);
    port?.postMessage({ from: "network" } satisfies MediaReply);
    await loading;
    (player as NativeHls | undefined)?.receive(message, undefined);
  };
  container.addEventListener(
    "message",
    ({ data, ports }: MessageEvent<ToPage | MediaMessage | undefined>) => {
      if (data?.rivulet === "who") player?.announce();
      if (data?.rivulet === "media") void receive(data, ports[0]);
    },
  );
}
