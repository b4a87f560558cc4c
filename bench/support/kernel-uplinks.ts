import { execFileSync, spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import type { Page } from "puppeteer-core";

/** A home router's buffer: what the uplink sends in this time, s. */
const BUFFER_SECONDS = 1;
const PROBE_EVERY_MS = 100;

/** One page's uplink. */
export interface KernelUplink {
  /** From now on the page's connections send through it. Must be called before the page is opened. */
  carry(page: Page): Promise<void>;
  /** Sends small packets through it, as the visitor's other traffic. The returned function ends that, and gives their delays, ms. */
  probe(): Promise<() => number[]>;
  /** Bytes that have passed, headers included. */
  sentBytes(): number;
}

/** Uplinks limited by kernel queues, for a program in its own network namespace (`bandwidth-limit.ts`). */
export class KernelUplinks {
  // One process for all commands: a port has to be assigned to its uplink before its connection opens.
  readonly #tc = spawn("tc", ["-force", "-batch", "-"], { stdio: ["pipe", "ignore", "inherit"] });
  #count = 0;
  #ports = 0;

  constructor() {
    this.#run("qdisc add dev lo root handle 1: htb");
  }

  add(bytesPerSecond: number): KernelUplink {
    const classId = `1:${(++this.#count).toString(16)}`;
    this.#run(
      `class add dev lo parent 1: classid ${classId} htb rate ${bytesPerSecond}bps burst 3k quantum 1500`,
    );
    this.#run(`qdisc add dev lo parent ${classId} bfifo limit ${bytesPerSecond * BUFFER_SECONDS}`);
    return {
      carry: (page) => onPorts(page, (port) => this.#route(port, classId)),
      probe: () => probe((port) => this.#route(port, classId)),
      sentBytes: () => {
        const shown = execFileSync("tc", ["-s", "class", "show", "dev", "lo", "classid", classId]);
        return Number(/Sent (\d+)/.exec(String(shown))?.[1]);
      },
    };
  }

  close(): void {
    this.#tc.stdin.end();
  }

  /** Ports are used again, so a later rule comes before the earlier ones. */
  #route(port: number, classId: string): void {
    const handle = `800::${(0xfff - ++this.#ports).toString(16)}`;
    const match = `match ip protocol 17 0xff match ip sport ${port} 0xffff`;
    this.#run(
      `filter add dev lo parent 1: protocol ip prio 1 handle ${handle} u32 ${match} flowid ${classId}`,
    );
  }

  #run(command: string): void {
    this.#tc.stdin.write(`${command}\n`);
  }
}

/** Reports the UDP port of each of the page's candidates. */
async function onPorts(page: Page, onPort: (port: number) => void): Promise<void> {
  await page.exposeFunction("reportPort", onPort);
  await page.evaluateOnNewDocument(`
    window.RTCPeerConnection = class extends RTCPeerConnection {
      constructor(configuration) {
        super(configuration);
        this.addEventListener("icecandidate", ({ candidate }) => {
          if (candidate?.protocol === "udp") reportPort(candidate.port);
        });
      }
    };`);
}

async function probe(route: (port: number) => void): Promise<() => number[]> {
  const socket = createSocket("udp4").bind(0, "127.0.0.1");
  await once(socket, "listening");
  const { port } = socket.address();
  route(port);
  const delays: number[] = [];
  socket.on("message", (sentAt) => delays.push(performance.now() - Number(String(sentAt))));
  const timer = setInterval(() => socket.send(String(performance.now()), port, "127.0.0.1"), PROBE_EVERY_MS);
  return () => {
    clearInterval(timer);
    socket.close();
    return delays;
  };
}
