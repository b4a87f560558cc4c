import { checkCaching } from "./caching.ts";
import { type CheckId, Checklist, type Result, skipped, stop } from "./checklist.ts";
import { checkCsp } from "./csp.ts";
import { checkCompression, checkRanges, checkStaleness } from "./files.ts";
import type { HttpClient } from "./http-client.ts";
import { checkStun, checkTurn } from "./ice.ts";
import { checkManifest } from "./manifest.ts";
import { checkHttps, checkPage } from "./page.ts";
import { checkPlaylist, checkSegmentHashes } from "./playlist.ts";
import { checkScripts } from "./scripts.ts";
import { checkServiceWorker } from "./service-worker.ts";
import { checkOrigin, checkPolicy, checkToken, checkWebSocket } from "./signaling.ts";
import { checkTag, type Overrides, type Setup } from "./tag.ts";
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
  /** The token for the signaling server, given that server and the tag's own token. Empty: none. */
  readonly tokenFor: (signal: string, own: string) => string;
}

/** Starts all checks. This is the one place that says which check needs which. */
export function runChecks(plan: CheckPlan): AsyncGenerator<Result> {
  const { http, playlist } = plan;
  const checks = new Checklist(plan.skip);
  const tokenOf = ({ options }: Setup) => plan.tokenFor(options.signal, String(options.token));
  /** For the manifest service. A tag sends its token there only with `authHeaders`. */
  const serviceLogin = (site: Setup): Login | undefined => {
    const { signal, authHeaders } = site.options;
    const token = tokenOf(site);
    if (!signal || !token || (site.hasTagOptions && !authHeaders)) return undefined;
    return { origin: new URL(signal.replace(/^ws/, "http")).origin, authorization: `Bearer ${token}` };
  };

  const page = checks.add("page", () => checkPage(http, plan.url, plan.login));
  checks.add("https", async () => checkHttps((await page.need()).url, http));
  const tag = checks.add("tag", async () => checkTag(await page.need(), plan.overrides));

  const manifest = checks.add("manifest", async () => {
    const setup = await tag.need();
    return checkManifest(setup, serviceLogin(setup));
  });
  const scripts = checks.add("scripts", async () => {
    const isLive = manifest.optional().then((found) => found?.index.live !== undefined);
    return checkScripts(await tag.need(), isLive);
  });
  const worker = checks.add("service-worker", async () => {
    const setup = await tag.need();
    const hasScript = setup.tag?.attrs.some(({ name }) => name === "src") && !plan.skip.includes("scripts");
    return checkServiceWorker(setup, hasScript ? (await scripts.need()).version : undefined);
  });
  const files = checks.add("staleness", async () => checkStaleness(await tag.need(), await manifest.need()));
  checks.add("caching", async () =>
    checkCaching(await tag.need(), await manifest.need(), (await files.optional()) ?? []),
  );
  checks.add("ranges", async () => checkRanges(await files.need()));
  checks.add("compression", async () => {
    const overhead = [...((await scripts.optional())?.responses ?? []), (await manifest.need()).response];
    return checkCompression(await files.need(), overhead, (await page.need()).scope);
  });

  const socket = checks.add("websocket", async () => {
    const setup = await tag.need();
    return checkWebSocket(setup, tokenOf(setup));
  });
  const origin = checks.add("origin", async () => checkOrigin(await socket.need()));
  const admission = checks.add("token", async () =>
    checkToken(await tag.need(), await origin.need(), (await manifest.optional())?.index.content),
  );
  checks.add("policy", async () => checkPolicy((await admission.need()).welcome));
  checks.add("stun", async () => checkStun(await tag.need(), await admission.need()));
  const turn = checks.add("turn", async () => checkTurn(await tag.need(), await admission.need()));
  const transfer = checks.add("transfer", async () => {
    const { target } = await admission.need();
    if ((await tag.need()).options.iceTransportPolicy === "relay")
      return skipped("The page connects through TURN only.");
    const finding = await checkTransfer(target);
    return finding.status === "failed" ? stop(finding) : finding;
  });
  checks.add("relay", async () => {
    const relays = await turn.need();
    if (!plan.skip.includes("transfer")) await transfer.need();
    return checkTransfer((await admission.need()).target, relays);
  });

  const stream =
    playlist === undefined
      ? undefined
      : checks.add("playlist", async () => checkPlaylist(await tag.need(), playlist));
  const hashes =
    stream &&
    checks.add("segment-hashes", async () => {
      const setup = await tag.need();
      const { signal, manifest: named } = setup.options;
      return checkSegmentHashes(setup, await stream.need(), {
        manifest: named ? await manifest.need() : undefined,
        service: async () => (signal ? (await admission.need()).welcome.manifests : undefined),
        login: serviceLogin(setup),
      });
    });

  // These two judge the requests of all others.
  const requests = () =>
    Promise.all([scripts, worker, files, stream, hashes].map((check) => check?.optional()));
  checks.add("cors", async () => {
    await requests();
    return (await tag.need()).visitor.checkCors();
  });
  checks.add("csp", async () => {
    await requests();
    return checkCsp(await tag.need(), await scripts.optional(), await worker.optional());
  });
  return checks.results();
}
