import { type PeerId, type ServerMessage, SIGNAL_VERSION, seededRandom } from "@rivulet/sdk/protocol";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { type ConnectionId, joined, type Outgoing } from "#signaling/outgoing.ts";
import { RedisServer } from "../../../test/support/redis-server.ts";
import { contentNo, identity } from "../../../test/support/signaling/identities.ts";
import { mean } from "../results.ts";
import { type Assumptions, announcesPerSecond } from "./assumptions.ts";
import { SimulatedProcess } from "./simulated-process.ts";
import { SteppedRedis } from "./stepped-redis.ts";
import { addressNo, announceOf, signalsOf } from "./viewer-messages.ts";

/** As in the server: changes are sent every 20 ms, and heartbeats every second. */
const STEP_MS = 20;
const STEPS_PER_SECOND = 1000 / STEP_MS;
const FILLING_SECONDS = 2;
const MEASURED_SECONDS = 5;
/** The limit of a process ÷ its mean number of viewers. */
const HEADROOM = 1.25;
const content = contentNo(1);

export interface ClusterCase {
  readonly viewers: number;
  readonly processes: number;
  /** Above a few, the viewers at an address form a site group. */
  readonly viewersPerAddress: number;
}

/** Of one swarm. Rates are per second of virtual time. */
export interface ClusterResult extends ClusterCase {
  /** Announces that got an error. */
  readonly refused: number;
  /** Other processes' members that a process holds. */
  readonly replicas: number;
  readonly redisCommands: number;
  /** In and out. */
  readonly redisBytes: number;
  readonly redisCores: number;
  /** Of the dials: those to a peer at another process, and those that got no SDP answer. */
  readonly crossingShare: number;
  readonly unansweredShare: number;
}

interface Viewer {
  readonly connection: ConnectionId;
  readonly process: SimulatedProcess;
}

/** Viewers of one swarm come, announce, dial and go, each at a random process. */
export class ClusterSimulation {
  readonly #case: ClusterCase;
  readonly #assumed: Assumptions;
  readonly #signalsPerDial: number;
  readonly #random = seededRandom(1);
  readonly #processes: readonly SimulatedProcess[];
  readonly #viewers: Viewer[] = [];
  readonly #counts = { refused: 0, dials: 0, crossing: 0, answers: 0 };
  #connections = 0;
  #now = 0;

  constructor(one: ClusterCase, assumed: Assumptions, signalsPerDial: number) {
    this.#case = one;
    this.#assumed = assumed;
    this.#signalsPerDial = signalsPerDial;
    const options = { ...DEFAULTS, maxMembersPerRoom: HEADROOM * assumed.viewersPerProcess };
    const clock = { now: () => this.#now, random: this.#random };
    this.#processes = Array.from({ length: one.processes }, () => new SimulatedProcess(options, clock));
  }

  async run(): Promise<ClusterResult> {
    const server = await RedisServer.start();
    const byCluster = new Map(this.#processes.map((process) => [process.cluster, process]));
    const redis = new SteppedRedis(server, (cluster, channel, text) =>
      this.#deliver(byCluster.get(cluster) as SimulatedProcess, cluster.receive(channel, text, this.#now)),
    );
    try {
      for (const { cluster } of this.#processes) await redis.connect(cluster);
      await this.#pass(redis, FILLING_SECONDS, (step) => this.#fill(step));
      await this.#pass(redis, 1, () => this.#watch());
      Object.assign(this.#counts, { dials: 0, crossing: 0, answers: 0 });
      const before = await redis.usage();
      await this.#pass(redis, MEASURED_SECONDS, () => this.#watch());
      const after = await redis.usage();
      const { refused, dials, crossing, answers } = this.#counts;
      const swarms = this.#processes.map(({ rivulet }) => rivulet.directory.swarm(content));
      return {
        ...this.#case,
        refused,
        replicas: mean(swarms.map((swarm) => (swarm ? swarm.size - swarm.localSize : 0))),
        redisCommands: (after.commands - before.commands) / MEASURED_SECONDS,
        redisBytes: (after.bytes - before.bytes) / MEASURED_SECONDS,
        redisCores: (after.cpuSeconds - before.cpuSeconds) / MEASURED_SECONDS,
        crossingShare: crossing / dials,
        unansweredShare: 1 - answers / dials,
      };
    } finally {
      redis.close();
      await server.dispose();
    }
  }

  async #pass(redis: SteppedRedis, seconds: number, act: (step: number) => void): Promise<void> {
    for (let step = 1; step <= seconds * STEPS_PER_SECOND; step++) {
      this.#now += STEP_MS;
      act(step);
      for (const [at, { cluster }] of this.#processes.entries()) {
        if ((step + at) % STEPS_PER_SECOND === 0) cluster.tick();
        if (cluster.hasNews) cluster.flush(this.#now);
      }
      await redis.settle();
    }
  }

  #fill(step: number): void {
    const due = (this.#case.viewers * step) / (FILLING_SECONDS * STEPS_PER_SECOND);
    while (this.#viewers.length < due) this.#join(this.#viewers.length);
  }

  #watch(): void {
    const { viewingSeconds, dialsPerViewing } = this.#assumed;
    const viewerSeconds = this.#viewers.length / STEPS_PER_SECOND;
    const announceRate = announcesPerSecond(this.#assumed);
    const dialsPerAnnounce = dialsPerViewing / viewingSeconds / announceRate;
    const announces = this.#roundAtRandom(viewerSeconds * announceRate);
    const changes = Math.min(announces, this.#roundAtRandom(viewerSeconds / viewingSeconds));
    for (let n = 0; n < announces; n++) {
      const seat = this.#random.below(this.#viewers.length);
      const peers = n < changes ? this.#join(seat) : this.#announce(this.#viewers[seat] as Viewer);
      for (let left = this.#roundAtRandom(dialsPerAnnounce); left > 0 && peers.length > 0; left--) {
        const [peer] = peers.splice(this.#random.below(peers.length), 1);
        this.#dial(this.#viewers[seat] as Viewer, peer as PeerId);
      }
    }
  }

  /** A new viewer replaces the one in this seat, which determines the address. Returns the peers that it is sent. */
  #join(seat: number): PeerId[] {
    const previous = this.#viewers[seat];
    previous?.process.rivulet.handler.close(previous.connection);
    const process = this.#processes[this.#random.below(this.#processes.length)] as SimulatedProcess;
    const viewer = { connection: ++this.#connections as ConnectionId, process };
    this.#viewers[seat] = viewer;
    process.open(viewer.connection, addressNo(Math.floor(seat / this.#case.viewersPerAddress)));
    const hello = {
      type: "hello",
      version: SIGNAL_VERSION,
      ...identity(viewer.connection),
      policy: true,
    } as const;
    process.receive(viewer.connection, hello);
    return this.#announce(viewer);
  }

  #announce({ connection, process }: Viewer): PeerId[] {
    const response = messageOf(process.receive(connection, announceOf(content, this.#random)).at(-1));
    if (response?.type === "peers") return response.peers.map(({ peer }) => peer);
    this.#counts.refused += 1;
    return [];
  }

  #dial(viewer: Viewer, to: PeerId): void {
    this.#counts.dials += 1;
    if (viewer.process.rivulet.directory.member(to, content)?.home !== undefined) this.#counts.crossing += 1;
    this.#signal(viewer, "offer", to);
  }

  #signal({ connection, process }: Viewer, type: "offer" | "answer", to: PeerId): void {
    for (const message of signalsOf(type, { to, content, signalsPerDial: this.#signalsPerDial }))
      this.#deliver(process, process.receive(connection, message));
  }

  #deliver(process: SimulatedProcess, outgoing: readonly Outgoing[]): void {
    for (const one of outgoing) {
      const message = messageOf(one);
      if (message?.type !== "introduce") continue;
      const { type } = message.signal as { type?: unknown };
      if (type === "offer") this.#signal({ connection: one.to, process }, "answer", message.from);
      if (type === "answer") this.#counts.answers += 1;
    }
  }

  /** The mean of the results is `value`. */
  #roundAtRandom(value: number): number {
    return Math.floor(value + this.#random.next());
  }
}

function messageOf(outgoing: Outgoing | undefined): ServerMessage | undefined {
  return outgoing?.type === "send" ? JSON.parse(joined(outgoing.text)) : undefined;
}
