// The page of Shaka Player, from its script tag. It runs in the page.
import type shaka from "shaka-player";
import { rivuletShaka } from "#sdk/video/players/shaka.ts";
import { loaded, servePlayer } from "./player-page-playback.ts";

declare const window: Window & { readonly shaka: typeof shaka };

servePlayer(async (playlist, rivulet, { video, errors, loads, liveDelay }) => {
  const { Player, net } = window.shaka;
  const player = new Player();
  await player.attach(video);
  player.configure({ streaming: { bufferingGoal: 60, retryParameters: { maxAttempts: 10 } } });
  if (liveDelay)
    player.configure({
      manifest: { defaultPresentationDelay: liveDelay, dash: { ignoreSuggestedPresentationDelay: true } },
    });
  player.addEventListener("error", (event: unknown) => errors.push(JSON.stringify(event)));
  player.getNetworkingEngine()?.registerResponseFilter(async (type, { uri, originalRequest, data }) => {
    if (type !== net.NetworkingEngine.RequestType.SEGMENT) return;
    loads.push(await loaded(uri, originalRequest.headers.Range, data as BufferSource));
  });
  const detach = rivulet && rivuletShaka(player, rivulet);
  // The first frame is at 0.08 s. Before that Shaka may empty its buffer, and then needs all segments immediately.
  await player
    .load(playlist, liveDelay ? null : 0.1)
    .catch((error: unknown) => errors.push(`load: ${JSON.stringify(error)}`));
  return async () => {
    detach?.();
    await player.destroy();
  };
});
