import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { CheckId, Result } from "#sdk/cli/check/checklist.ts";
import type { SignalingOptions, SignalingServer } from "#signaling/index.ts";
import { runningServer } from "../signaling/running-server.ts";
import { startTestOrigin, type TestOrigin, type TestOriginOptions } from "../test-origin.ts";
import { filesIn, plant, runCli } from "./run-cli.ts";

/** The same bytes for the same seed, and incompressible. */
export function noise(seed: string, sizeBytes: number): Buffer {
  return createHash("shake256", { outputLength: sizeBytes }).update(seed).digest();
}

const SOURCES = {
  "index.html":
    '<!doctype html><html><head><title>x</title></head><body><img src="/photo.jpg"><a href="/big.bin" download>x</a><a href="/gallery">x</a>',
  "gallery.html": '<!doctype html><title>x</title><img src="/photo.jpg"><img src="/alps.jpg">',
  "alps.jpg": noise("alps", 300 * 1024),
  "photo.jpg": noise("photo", 70_000),
  "big.bin": noise("big", 700_000),
  "data/words.json": JSON.stringify(Array.from({ length: 30_000 }, (_, at) => at)),
};
/** Replaced by each site's own server. */
const SIGNAL = "ws://127.0.0.1:9/";

const prepared = new Map<string, Promise<ReadonlyMap<string, Buffer>>>();

/** The output of `rivulet prepare`, by URL path. */
function prepare(t: TestContext, args: readonly string[], more: SiteOptions["files"]) {
  const run = async () => {
    const folder = plant(t, { ...SOURCES, ...more });
    // Tests name further files by editing the prepared pages.
    const call = ["prepare", folder, "--signal", SIGNAL, "--no-cache", "--list-unnamed", ...args];
    assert.equal((await runCli(call)).status, 0);
    return new Map(filesIn(folder).map((name) => [`/${name}`, readFileSync(join(folder, name))]));
  };
  const key = JSON.stringify([args, Object.keys(more ?? {})]);
  if (!prepared.has(key)) prepared.set(key, run());
  return prepared.get(key) as Promise<ReadonlyMap<string, Buffer>>;
}

export interface SiteOptions {
  readonly server?: Partial<SignalingOptions>;
  readonly origin?: TestOriginOptions;
  /** For `rivulet prepare`. */
  readonly prepare?: readonly string[];
  readonly files?: Readonly<Record<string, string | Uint8Array>>;
}

export interface Checked {
  readonly status: number | null;
  readonly output: string;
  readonly results: ReadonlyMap<CheckId, Result>;
  /** The warnings and failures, such as `failed csp`. */
  readonly problems: readonly string[];
}

/** A prepared site on loopback, with its signaling server and that server's STUN. */
export class CheckedSite {
  readonly t: TestContext;
  readonly origin: TestOrigin;
  server!: SignalingServer;

  private constructor(t: TestContext, origin: TestOrigin) {
    this.t = t;
    this.origin = origin;
  }

  static async start(t: TestContext, options: SiteOptions = {}): Promise<CheckedSite> {
    const files = await prepare(t, options.prepare ?? [], options.files);
    const origin = await startTestOrigin({ files, cors: false, ...options.origin });
    t.after(() => origin.close());
    const site = new CheckedSite(t, origin);
    await site.startServer(options.server);
    return site;
  }

  /** Points the tag at a new signaling server. */
  async startServer(options: Partial<SignalingOptions> = {}): Promise<void> {
    this.server = await runningServer(this.t, { stunPort: 0, stunListen: ["127.0.0.1"], ...options });
    this.attribute("data-signal", this.server.url);
  }

  /** A second host with the site's files. */
  async cdn(options: TestOriginOptions = {}): Promise<TestOrigin> {
    const cdn = await startTestOrigin({ files: this.origin.files, ...options });
    this.t.after(() => cdn.close());
    return cdn;
  }

  text(path: string): string {
    return Buffer.from(this.origin.files.get(path) ?? []).toString();
  }

  put(path: string, content: string | Uint8Array): void {
    this.origin.files.set(path, Buffer.from(content));
  }

  edit(path: string, from: string | RegExp, to: string): void {
    const edited = this.text(path).replace(from, () => to);
    assert.notEqual(edited, this.text(path), `${path} has no ${from}`);
    this.put(path, edited);
  }

  /** Sets or removes an attribute of the tag. */
  attribute(name: string, value: string | undefined): void {
    const page = this.text("/index.html").replace(/<script src=(?!\S*rivulet-early)[^>]*>/, (tag) => {
      const rest = tag.slice(0, -1).replace(new RegExp(` ${name}="[^"]*"`), "");
      const attribute = value === undefined ? "" : ` ${name}="${value}"`;
      return name === "src" ? `${rest.replace("<script", `<script${attribute}`)}>` : `${rest}${attribute}>`;
    });
    this.put("/index.html", page);
  }

  headers(path: string, headers: Readonly<Record<string, string>>): void {
    this.origin.faults.set(path, { headers });
  }

  csp(policy: string): void {
    this.headers("/", { "Content-Security-Policy": policy.replace("SIGNAL", this.server.url) });
  }

  check(...args: readonly string[]): Promise<Checked> {
    return check(this.origin.url, ...args);
  }
}

export async function check(...args: readonly string[]): Promise<Checked> {
  // By default, parsing a page may take 2.5 s, which a busy machine can exceed.
  const timeout = args.includes("--timeout") ? [] : ["--timeout", "120"];
  const { status, stdout, stderr } = await runCli(["check", ...args, ...timeout, "--json"]);
  assert.equal(stderr, "");
  const lines = stdout.trim().split("\n");
  const results: Result[] = lines.slice(0, -1).map((line) => JSON.parse(line));
  return {
    status,
    output: stdout,
    results: new Map(results.map((result) => [result.id, result])),
    problems: results
      .filter((one) => /warning|failed/.test(one.status))
      .map((one) => `${one.status} ${one.id}`),
  };
}
