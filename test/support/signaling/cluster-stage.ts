import assert from "node:assert/strict";
import { Cluster } from "#signaling/cluster/cluster.ts";
import {
  type ClusterMessage,
  decodeClusterMessage,
  encodeClusterMessage,
} from "#signaling/cluster/messages.ts";
import { SimSwarms } from "./sim-swarms.ts";

export const SELF = "5".repeat(16);
export const OTHER = "0".repeat(16);
export const SWARM = `r:${"a".repeat(64)}`;
export const [ALL, SWARM_CHANNEL] = ["t:all", `t:swarm:${SWARM}`];

/** One cluster, which gets messages as from other processes. */
export class ClusterStage {
  readonly swarms = new SimSwarms();
  readonly cluster = new Cluster({ id: SELF, prefix: "t" }, this.swarms);

  constructor() {
    this.swarms.attach(this.cluster);
    this.cluster.backplaneUp();
    this.cluster.take();
  }

  receive(message: ClusterMessage, home = OTHER): void {
    this.cluster.receive(channelOf(message), encodeClusterMessage(home, message), 0);
  }

  /** Another process has just come up. */
  connectOther(): void {
    this.receive({ type: "beat", epoch: 1 });
    this.cluster.take();
  }

  receiveNews(base: number, version: number, peers: readonly string[], gone: readonly string[] = []): void {
    const puts = peers.map((peer) => ({ peer, entry: { peer }, isNews: true }));
    this.receive({ type: "news", base, version, puts, gone });
  }

  members(swarm = SWARM): string[] {
    return [...this.swarms.view(swarm).keys()].sort();
  }

  flush(): (readonly [channel: string, message: ClusterMessage])[] {
    this.cluster.flush(0);
    return this.published();
  }

  /** What was published since the last call. */
  published(): (readonly [channel: string, message: ClusterMessage])[] {
    return this.cluster.take().flatMap((effect) => {
      if (effect.type !== "publish") return [];
      const { channel, text } = effect;
      const scope = channel === ALL ? "all" : channel.startsWith("t:swarm:") ? "swarm" : "process";
      const message = decodeClusterMessage(text, scope)?.message;
      assert.ok(message, `not a message: ${text}`);
      return [[channel, message] as const];
    });
  }
}

function channelOf({ type }: ClusterMessage): string {
  if (type === "beat" || type === "goodbye") return ALL;
  return type === "who" || type === "news" || type === "snapshot" ? SWARM_CHANNEL : `t:process:${SELF}`;
}
