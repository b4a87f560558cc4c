import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import type { Page } from "puppeteer-core";
import { runCli } from "../../../test/support/cli/run-cli.ts";
import { withPatience } from "../../../test/support/pages/stage.ts";
import { stats } from "../../../test/support/pages/visit.ts";
import { sum } from "../results.ts";
import type { Home } from "./network.ts";
import { SIGNAL_URL, SITE_URL } from "./site.ts";
import { type InternetStage, PAGE_HEAD, SETTLE_MS } from "./stage.ts";
import type { Tab, Visitor } from "./visitor.ts";

const WITHIN_MS = 180_000;

interface Build {
  /** The page's markup, given the file's URL. */
  readonly bodyOf: (url: string) => string;
  readonly name: string;
  readonly bytes: Uint8Array;
}

/** One page and one large file, after `rivulet prepare`. The page loads the file from the site's CDN host. */
export class PreparedPage {
  readonly #stage: InternetStage;
  readonly #folder: string;
  readonly #file: string;
  readonly #holders: Tab[] = [];

  private constructor(stage: InternetStage, folder: string, name: string) {
    this.#stage = stage;
    this.#folder = folder;
    this.#file = `${folder}/${name}`;
  }

  static async publish(
    stage: InternetStage,
    { bodyOf, name, bytes }: Build,
    settings: readonly string[] = [],
  ): Promise<PreparedPage> {
    const { site } = stage;
    const folder = site.newFolder();
    const mirror = site.cdnUrl === SITE_URL ? "" : `${site.cdnUrl}${folder}/`;
    const body = bodyOf(mirror + name);
    site.publish(`${folder}/${name}`, bytes);
    site.publish(`${folder}/rivulet.html`, PAGE_HEAD + body);
    site.publish(`${folder}/empty.html`, PAGE_HEAD);
    const flags = ["--signal", SIGNAL_URL, "--no-cache", ...settings.map((setting) => `--set=${setting}`)];
    if (mirror) flags.push(`--set=mirrors=${mirror}`);
    const { status, stderr } = await runCli(["prepare", join(site.root, folder), ...flags]);
    if (status !== 0) throw new Error(stderr);
    site.publish(`${folder}/plain.html`, PAGE_HEAD + body);
    const empty = readFileSync(join(site.root, folder, "empty.html"), "utf8");
    site.publish(`${folder}/patient.html`, empty.replace("data-signal=", `${withPatience()} $&`));
    return new PreparedPage(stage, folder, name);
  }

  /** Visitors in other homes load the file, and stay. `suffix`: of its listed URL. */
  async addHolders(count: number, suffix = ""): Promise<void> {
    for (let home = 1; home <= count; home++)
      this.#holders.push(await (await this.#stage.visitor(home)).newTab());
    const load = `Rivulet.current.ready.then(() => Rivulet.current.fetch("${this.#file}${suffix}"))`;
    await Promise.all(
      this.#holders.map(async (tab) => {
        await tab.visit(`${this.#folder}/empty.html`);
        await tab.page.waitForFunction("window.Rivulet?.current");
        await tab.page.evaluate(`${load}.then((response) => response.body.pipeTo(new WritableStream()))`);
      }),
    );
  }

  async uploadedBytes(): Promise<number> {
    return sum(await Promise.all(this.#holders.map(async (tab) => (await stats(tab)).uploadedBytes)));
  }

  /** A first visit. `originBytes`: of the file, by nginx's log. */
  async visit<Seen>(name: "plain" | "rivulet", look: (page: Page) => Promise<Seen>, given?: Visitor) {
    const visitor = given ?? (await this.#stage.visitor(0));
    const sent = () => this.sentBytes(visitor.home);
    const [tab, before] = [await visitor.newTab(), sent()];
    await pause(3 * SETTLE_MS);
    await tab.visit(`${this.#folder}/${name}.html`);
    const seen = await look(tab.page);
    await tab.close();
    await pause(SETTLE_MS);
    return { seen, originBytes: sent() - before };
  }

  /** `patient` loads nothing by itself, and its requests wait for peers. */
  urlOf(name: "plain" | "rivulet" | "patient"): string {
    return `${SITE_URL}${this.#folder}/${name}.html`;
  }

  get fileUrl(): string {
    return this.#stage.site.cdnUrl + this.#file;
  }

  /** What the origin has sent of the file to this home, by nginx's log. */
  sentBytes({ address }: Home): number {
    return this.#stage.site.sentBytes({ paths: [this.#file], address });
  }

  async close(): Promise<void> {
    for (const tab of this.#holders) await tab.close();
    // The site's folder is in memory.
    rmSync(join(this.#stage.site.root, this.#file));
  }
}

export async function numberIn(page: Page, expression: string): Promise<number> {
  return Number(
    await (await page.waitForFunction(expression, { polling: 100, timeout: WITHIN_MS })).jsonValue(),
  );
}
