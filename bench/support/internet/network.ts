import { execFile, execFileSync, spawn } from "node:child_process";
import { writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { promisify } from "node:util";
import { BYTES_PER_MBIT, type NetworkProfile } from "./profiles.ts";

/** All public addresses are of this range, which is reserved for benchmarks (RFC 2544). */
export const PUBLIC_RANGE = "198.18.0.0/15";
/** The namespace of this process: origin, signaling and STUN. */
export const SERVER_ADDRESS = "198.19.0.2";
/** A second address there, for video. */
export const CDN_ADDRESS = "198.19.0.4";

/** For `enterNamespaces`: named namespaces and temporary files are stored in a file system that goes with the run. */
export const PRIVATE_FILES = "mount -t tmpfs bench /run; mkdir /run/tmp; export TMPDIR=/run/tmp";

const DELAY_SOURCE = join(import.meta.dirname, "delay.c");
const FRAME_BYTES = 1514;
const EVERY_NAMESPACE = `ip link set lo up
  sysctl -qew net.ipv6.conf.all.disable_ipv6=1 net.ipv6.conf.default.disable_ipv6=1
  sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0 net.ipv4.tcp_no_metrics_save=1`;

/** Port-restricted NAT. An unsolicited packet must leave no conntrack entry, or it would take the port that the host needs. */
const NAT_RULES = `table ip router {
  chain unsolicited { type filter hook prerouting priority filter; iifname "wan" ct state new drop; }
  chain translate { type nat hook postrouting priority srcnat; oifname "wan" masquerade; }
}`;

export type LinkRates = Pick<NetworkProfile, "downMbit" | "upMbit">;

export interface Home {
  /** The network namespace of its one computer. */
  readonly namespace: string;
  /** That of its router. */
  readonly router: string;
  /** Its router's public address. */
  readonly address: string;
  /** The backbone's end of its link. */
  readonly device: string;
}

/**
 * computer ─ NAT router ─ backbone ─ server, each a network namespace. The kernel limits and queues each home's link; the
 * backbone routes every packet once through `delay.c`, on the path `origin`, `egress` or `peers`. For a process inside
 * `enterNamespaces`.
 */
export class Network {
  /** How much later than due a packet left the backbone, at worst. */
  worstLatenessMs = 0;
  readonly #world: NetworkProfile;
  #homes = 0;

  private constructor(world: NetworkProfile) {
    this.#world = world;
  }

  static async build(world: NetworkProfile): Promise<Network> {
    const network = new Network(world);
    execFileSync("cc", ["-O2", "-o", join(tmpdir(), "delay"), DELAY_SOURCE]);
    addNamespace("backbone");
    // A short send buffer: the origin counts what it wrote to the socket, also of a cancelled response.
    shell(`${EVERY_NAMESPACE}
      sysctl -qw net.ipv4.tcp_notsent_lowat=16384
      ip link add wan type veth peer name server netns backbone
      ip address add ${SERVER_ADDRESS}/24 dev wan
      ip address add ${CDN_ADDRESS}/24 dev wan
      ip link set wan up
      ip route add default via 198.19.0.1 congctl cubic`);
    await network.#addPath("origin", world.originRttMs, world.lossPercent / 2);
    await network.#addPath("egress", world.originRttMs, world.lossPercent / 2);
    await network.#addPath("peers", world.peerRttMs, world.lossPercent);
    shell(
      `sysctl -qw net.ipv4.ip_forward=1
      ip address add 198.19.0.1/24 dev server
      ip link set server up
      ip route add default dev origin table 1
      ip route add default dev peers table 2
      ip route add default dev egress table 3
      ip rule add priority 1 iif origin lookup main
      ip rule add priority 1 iif egress lookup main
      ip rule add priority 2 iif peers lookup main
      ip rule add priority 3 iif server lookup 3
      ip rule add priority 4 to ${SERVER_ADDRESS} lookup 1
      ip rule add priority 4 to ${CDN_ADDRESS} lookup 1
      ip rule add priority 5 lookup 2`,
      "backbone",
    );
    return network;
  }

  /** `rules`: the router's, for nftables. */
  addHome(rules = NAT_RULES): Home {
    const number = ++this.#homes;
    const [router, computer, subnet] = [`router${number}`, `computer${number}`, `198.18.${number}`];
    addNamespace(router);
    addNamespace(computer);
    shell(
      `ip link add home${number} type veth peer name wan netns ${router}
      ip address add ${subnet}.1/24 dev home${number}
      ip link set home${number} up
      tc qdisc add dev home${number} root ${this.#queue(this.#world.downMbit)}`,
      "backbone",
    );
    shell(
      `sysctl -qw net.ipv4.ip_forward=1
      ip address add ${subnet}.2/24 dev wan
      ip link set wan up
      ip route add default via ${subnet}.1
      tc qdisc add dev wan root ${this.#queue(this.#world.upMbit)}
      ip link add lan type veth peer name eth0 netns ${computer}
      ip address add 10.0.${number}.1/24 dev lan
      ip link set lan up
      nft '${rules}'`,
      router,
    );
    shell(
      `ip address add 10.0.${number}.2/24 dev eth0
      ip link set eth0 up
      ip route add default via 10.0.${number}.1`,
      computer,
    );
    return { namespace: computer, router, address: `${subnet}.2`, device: `home${number}` };
  }

  /** Changes a home's link while it is in use. */
  async setRates({ router, device }: Home, { downMbit, upMbit }: LinkRates): Promise<void> {
    await Promise.all([
      trafficControl("backbone", `change dev ${device} root ${this.#queue(downMbit)}`),
      trafficControl(router, `change dev wan root ${this.#queue(upMbit)}`),
    ]);
  }

  /** Limits all that the servers send, until the result is called. Not on their own device, where TCP would never overfill the queue. */
  async limitEgress(mbit: number): Promise<() => Promise<void>> {
    await trafficControl("backbone", `add dev egress root ${this.#queue(mbit)}`);
    return () => trafficControl("backbone", "delete dev egress root");
  }

  /** Bytes that have crossed these homes' uplinks so far, with all headers. */
  uplinkBytes(homes: readonly Home[]): number {
    const table = execFileSync("ip", ["-n", "backbone", "-json", "-stats", "link"], { encoding: "utf8" });
    const links: readonly { ifname: string; stats64: { rx: { bytes: number } } }[] = JSON.parse(table);
    return links
      .filter(({ ifname }) => homes.some(({ device }) => device === ifname))
      .reduce((total, { stats64 }) => total + stats64.rx.bytes, 0);
  }

  /** A token bucket in front of a tail-drop queue. */
  #queue(mbit: number): string {
    const bytesPerMs = (mbit * BYTES_PER_MBIT) / 1000;
    const bytesOf = (ms: number): number => Math.round(Math.max(2 * FRAME_BYTES, ms * bytesPerMs));
    return `tbf rate ${mbit}mbit burst ${bytesOf(2)} limit ${bytesOf(this.#world.queueMs)}`;
  }

  async #addPath(device: string, rttMs: number, lossPercent: number): Promise<void> {
    const delay = [join(tmpdir(), "delay"), device, String(rttMs * 500), String(lossPercent / 100)];
    // Ahead of the browsers, or their load would become jitter.
    const child = spawn("nice", ["-n", "-15", "ip", "netns", "exec", "backbone", ...delay], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    child.once("exit", () => {
      throw new Error(`The delay of the path "${device}" has ended.`);
    });
    await new Promise<void>((resolve) => {
      createInterface(child.stdout).on("line", (lateMs) => {
        this.worstLatenessMs = Math.max(this.worstLatenessMs, Number(lateMs));
        resolve();
      });
    });
    shell(`ip link set ${device} txqueuelen 10000 up`, "backbone");
  }
}

async function trafficControl(namespace: string, command: string): Promise<void> {
  // Ahead of the browsers, or a fade would last longer on a busy machine.
  await promisify(execFile)("nice", ["-n", "-15", "tc", "-n", namespace, "qdisc", ...command.split(" ")]);
}

/** Writes a script that runs a program in the home's computer, and returns its path. `cores`: as `taskset` lists them. */
export function launcherIn({ namespace }: Home, program: string, cores?: string): string {
  const path = join(tmpdir(), `${basename(program)}-${namespace}`);
  const pinned = cores === undefined ? "" : `taskset -c ${cores} `;
  const quoted = `'${program.replaceAll("'", "'\\''")}'`;
  writeFileSync(path, `#!/bin/sh\nexec ${pinned}ip netns exec ${namespace} ${quoted} "$@"\n`, {
    mode: 0o700,
  });
  return path;
}

export function addNamespace(name: string): void {
  shell(`ip netns add ${name}`);
  shell(EVERY_NAMESPACE, name);
}

export function shell(script: string, namespace?: string): void {
  if (namespace === undefined) execFileSync("sh", ["-ec", script]);
  else execFileSync("ip", ["netns", "exec", namespace, "sh", "-ec", script]);
}
