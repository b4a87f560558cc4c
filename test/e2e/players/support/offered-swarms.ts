import type { Viewer } from "../../../support/pages/stage.ts";

/** For a page, before its scripts. Its global `offers` has the last announce of each swarm of a watched title. */
export const TRACK_OFFERS = `{
  window.offers = new Map();
  const { send } = WebSocket.prototype;
  WebSocket.prototype.send = function (text) {
    const message = JSON.parse(text);
    window.socket = this;
    if (message.watched) offers.set(message.content, message);
    else if (message.type === "leave") offers.delete(message.content);
    send.call(this, text);
  };
}`;

export function offeredSwarms({ page }: Viewer): Promise<unknown> {
  return page.evaluate("offers.size");
}

/** The names of Rivulet's scripts that the page has loaded, sorted. */
export async function scriptsOf({ page }: Viewer): Promise<string[]> {
  const urls = (await page.evaluate(
    "performance.getEntriesByType('resource').map(({ name }) => name)",
  )) as string[];
  return [
    ...new Set(urls.flatMap((url) => /\/(?:rivulet-(?=[\w-]+\.js))?([\w-]+)\.js/.exec(url)?.[1] ?? [])),
  ].sort();
}
