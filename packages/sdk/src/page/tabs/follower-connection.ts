import { RivuletError, toPlain } from "../../base/errors.ts";
import type { Client } from "../../client/client.ts";
import type { RivuletEvents } from "../../client/events.ts";
import type { SwitchOptions } from "../../client/policy/switches.ts";
import type { Load } from "../../platform/loads.ts";
import type { AddedManifests } from "./added-manifests.ts";
import type { EngineCall, FollowerMessage, LeaderMessage } from "./messages.ts";
import { RemoteFetchServer } from "./remote-fetch.ts";

interface FollowerConnectionParts {
  readonly engine: Client;
  readonly manifests: AddedManifests;
  readonly onLoads: (loads: readonly Load[]) => void;
  readonly onSwitches: (switches: SwitchOptions) => void;
  readonly onGone: () => void;
}

/** The leader's end of a follower's channel: serves requests, and sends the events that the follower listens to. */
export class FollowerConnection {
  readonly #channel: BroadcastChannel;
  readonly #server: RemoteFetchServer;
  readonly #engine: Client;
  /** Removes the listener of each event that the follower listens to. */
  readonly #stops = new Map<keyof RivuletEvents, () => void>();

  constructor(
    channelName: string,
    { engine, manifests, onLoads, onSwitches, onGone }: FollowerConnectionParts,
  ) {
    this.#engine = engine;
    this.#channel = new BroadcastChannel(channelName);
    this.#server = new RemoteFetchServer({ post: (message) => this.send(message) }, (url, init) =>
      engine.fetchListed(url, init),
    );
    const call = async (name: EngineCall, args: readonly unknown[]): Promise<unknown> =>
      name === "addManifest" || name === "removeManifest"
        ? manifests.call(this, name, args[0] as string)
        : Reflect.apply(engine[name], engine, args);
    this.#channel.onmessage = ({ data }: MessageEvent<FollowerMessage>) => {
      if (data.type === "listen") this.#listen(data.name);
      else if (data.type === "gone") onGone();
      else if (data.type === "need-manifest") engine.needManifest();
      else if (data.type === "prefetch") engine.prefetchFor(this, data.hints);
      else if (data.type === "loaded") onLoads(data.loads);
      else if (data.type === "keep") void engine.keep(data.url, data.bytes, data.details);
      else if (data.type === "seed-track") void engine.seedTrack(data.url, data.playback);
      else if (data.type === "bypassed") engine.bypassed(data.bytes, data.isEarlier);
      else if (data.type === "quality") engine.measured(data.period);
      else if (data.type === "pause-prefetch") engine.pausePrefetch(data.playlist);
      else if (data.type === "switches") onSwitches(data.switches);
      else if (data.type === "stop-seeding") engine.stopSeeding(data.playlist);
      else if (data.type === "call")
        call(data.name, data.args)
          .then(
            (result) => ({ result }),
            (error) => ({ error: toPlain(error) }),
          )
          .then((outcome) => this.send({ type: "called", id: data.id, ...outcome }))
          // The follower has left meanwhile.
          .catch(() => undefined);
      else this.#server.receive(data);
    };
  }

  send(message: LeaderMessage): void {
    this.#channel.postMessage(message);
  }

  /** Aborts the responses in flight. */
  close(): void {
    this.#server.close();
    this.#engine.prefetchFor(this, undefined);
    for (const stop of this.#stops.values()) stop();
    this.#channel.close();
  }

  #listen(name: keyof RivuletEvents): void {
    if (this.#stops.has(name)) return;
    const stop = this.#engine.on(name, (event) => {
      const data = event instanceof RivuletError ? toPlain(event) : event;
      this.send({ type: "event", name, event: data });
    });
    this.#stops.set(name, stop);
  }
}
