import type { ClientOptions } from "ws";
import { waitFor } from "../wait-for.ts";
import { TextSocket } from "./text-socket.ts";
import { announceText, peerIdNo } from "./tracker-texts.ts";

type Message = Readonly<Record<string, unknown>>;

/** A real WebSocket on the WebTorrent path. */
export class TrackerClient extends TextSocket {
  /** `query` is what follows the path, with its question mark. */
  static async connect(url: string, options: ClientOptions = {}, query = ""): Promise<TrackerClient> {
    const client = new TrackerClient(`${url}/announce${query}`, options);
    await client.opened();
    return client;
  }

  send(text: string): void {
    this.socket.send(text);
  }

  /** Announces as this peer and returns the response. */
  async announce(n: number, fields: Message = {}): Promise<Message> {
    this.send(announceText({ peer_id: peerIdNo(n), left: 1, ...fields }));
    return this.next();
  }

  /** Announces as this peer until the response counts this many leechers, since a cluster is eventually consistent. */
  async announceUntil(n: number, leechers: number): Promise<void> {
    await waitFor(async () => (await this.announce(n)).incomplete, { until: (count) => count === leechers });
  }

  async next(): Promise<Message> {
    return { ...Object(JSON.parse(await this.nextText())) };
  }

  /** The code of the next failure. */
  async failure(): Promise<string | undefined> {
    return /\(([a-z-]+)\)$/.exec(String((await this.next())["failure reason"]))?.[1];
  }
}
