import { checkCaching } from "./caching.ts";
import { type CheckId, Checklist, optional, type Result } from "./checklist.ts";
import { checkChunks } from "./chunks.ts";
import { checkCsp } from "./csp.ts";
import { checkCompression, checkRanges, checkStaleness } from "./files.ts";
import type { HttpClient } from "./http-client.ts";
import { checkStun, checkTurn } from "./ice.ts";
import { checkManifest } from "./manifest.ts";
import { checkHttps, checkPage } from "./page.ts";
import { checkPlaylist } from "./playlist.ts";
import { checkSavings } from "./savings.ts";
import { checkScripts } from "./scripts.ts";
import { checkSegmentHashes } from "./segment-hashes.ts";
import { checkServiceWorker } from "./service-worker.ts";
import type { Overrides } from "./setup.ts";
import { checkOrigin, checkPolicy, checkToken, checkWebSocket } from "./signaling.ts";
import { checkTag } from "./tag.ts";
import { checkTransfer } from "./transfer.ts";
import type { Login } from "./visitor.ts";

export interface CheckPlan {
  readonly url: URL;
  /** For the page's own origin. */
  readonly login: Login | undefined;
  readonly overrides: Overrides;
  readonly playlist: string | undefined;
  readonly skip: readonly CheckId[];
  readonly http: HttpClient;
}

/** Starts all checks. This is the one place that says which check needs which. */
export function runChecks(plan: CheckPlan): AsyncGenerator<Result> {
  const { http, playlist } = plan;
  const checks = new Checklist(plan.skip);
  const page = checks.add("page", () => checkPage(http, plan.url, plan.login));
  checks.add("https", async () => checkHttps((await page).url, http));
  const tag = checks.add("tag", async () => checkTag(await page, plan.overrides));

  const manifest = checks.add("manifest", async () => checkManifest(await tag));
  const scripts = checks.add("scripts", async () => {
    const setup = await tag;
    return !setup.tag && setup.bundles.length > 0
      ? checkChunks(setup)
      : checkScripts(setup, await optional(manifest), playlist !== undefined);
  });
  const worker = checks.add("service-worker", async () => {
    const setup = await tag;
    const hasScript = setup.tag?.attrs.some(({ name }) => name === "src") && !plan.skip.includes("scripts");
    return checkServiceWorker(setup, hasScript ? (await scripts).version : undefined);
  });
  const files = checks.add("staleness", async () => checkStaleness(await tag, await manifest));
  checks.add("caching", async () =>
    checkCaching(await tag, await manifest, (await optional(files))?.samples ?? []),
  );
  checks.add("ranges", async () => checkRanges((await files).samples));
  checks.add("compression", async () => {
    const overhead = [...((await optional(scripts))?.responses ?? []), (await manifest).response];
    return checkCompression((await files).samples, overhead, (await page).scope);
  });

  const socket = checks.add("websocket", async () => checkWebSocket(await tag));
  const origin = checks.add("origin", async () => checkOrigin(await tag, await socket));
  const welcome = checks.add("token", async () =>
    checkToken(await tag, await origin, await optional(manifest)),
  );
  checks.add("policy", async () => checkPolicy(await welcome));
  checks.add("stun", async () => checkStun(await tag, await welcome));
  const turn = checks.add("turn", async () => checkTurn(await tag, await welcome));
  const transfer = checks.add("transfer", () => welcome.then(async () => checkTransfer(await tag, [])));
  checks.add("relay", async () => {
    const relays = await turn;
    if (!plan.skip.includes("transfer")) await transfer;
    return checkTransfer(await tag, relays);
  });

  const requests: Promise<unknown>[] = [scripts, worker, files];
  if (playlist !== undefined) {
    const stream = checks.add("playlist", async () => checkPlaylist(await tag, playlist));
    const hashes = async () => checkSegmentHashes(await tag, await stream, { manifest, welcome });
    requests.push(stream, checks.add("segment-hashes", hashes));
  }
  // These two judge the requests of all others.
  const visited = () => Promise.all(requests.map(optional)).then(() => tag);
  checks.add("cors", async () => (await visited()).visitor.checkCors());
  checks.add("csp", async () => checkCsp(await visited(), await optional(scripts), await optional(worker)));
  checks.add("savings", async () => {
    const findings = await checks.passed();
    return checkSavings({ findings, setup: await tag, manifest: await manifest, ...(await files) });
  });
  return checks.results();
}
