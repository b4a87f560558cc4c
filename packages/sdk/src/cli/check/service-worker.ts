import { parseUrl } from "../../platform/urls.ts";
import { importLine } from "../import-line.ts";
import { type Found, fail, ok, skipped, stop, warning, worstOf } from "./checklist.ts";
import type { HttpResponse } from "./http-client.ts";
import { ownWorkersOf, stalePrecache } from "./own-worker.ts";
import { loadScript, otherRelease, urlIn } from "./scripts.ts";
import type { Setup } from "./setup.ts";

/** The Service Worker's script; undefined if the tag names none. */
export function workerUrlOf({ site: { worker = "off" }, base }: Setup): URL | undefined {
  return worker === "off" ? undefined : parseUrl(worker, base);
}

/** @param version that of `rivulet.js` */
export async function checkServiceWorker(
  setup: Setup,
  version: string | undefined,
): Promise<Found<HttpResponse>> {
  const url = workerUrlOf(setup);
  const other = (await ownWorkersOf(setup)).find(({ pathname }) => pathname !== url?.pathname);
  const own = other ?? url;
  const findings = [
    own && (await stalePrecache(setup, own)),
    other &&
      warning(
        `The page's scripts name the Service Worker ${other.pathname}, and data-worker does not. A page can have only one.`,
        `Set data-worker="${other.pathname}", and begin that script with: ${importLine(url?.pathname ?? "/rivulet-sw.js")}`,
      ),
  ];
  const none = skipped("No data-worker: only data-rivulet, players and rivulet.fetch use peers.");
  // Without a manifest in its tag, a page has no use for Rivulet's Service Worker.
  if (!url) stop(worstOf(setup.hasTagOptions && setup.options.manifest ? findings : [], none));
  const serveHere = "Serve it at that URL, from the page's own origin.";
  if (url.origin !== setup.url.origin) fail(`${url} is on another origin than the page.`, serveHere);
  const what = "rivulet-sw.js";
  const response = await loadScript(setup, url, { what, headers: { "service-worker": "script" } });
  if (response.isRedirected) fail(`${url} redirects, which a Service Worker must not.`, serveHere);

  let scope = new URL(".", url);
  while (!setup.url.pathname.startsWith(scope.pathname) && scope.pathname !== "/")
    scope = new URL("..", scope);
  const allowed = parseUrl(response.headers.get("service-worker-allowed") ?? ".", url.href);
  if (!allowed || !scope.href.startsWith(allowed.origin + allowed.pathname))
    fail(
      `The page is outside the scope of ${url}.`,
      `Serve the script in ${scope.pathname}, or with the header "Service-Worker-Allowed: ${scope.pathname}".`,
    );

  const code = response.body.toString().replace(/^[ \t]*\/\/.*$/gm, "");
  const [, imported] =
    /["'`]((?:[^"'`\s]{0,500}\/)?rivulet-sw\.js(?:\?[^"'`\s]{0,500})?)["'`]/.exec(code) ?? [];
  // The fragment by which it recognizes the engine's requests survives bundling.
  const isRivulet = /["'`]#rivulet["'`]/.test(code);
  if (!isRivulet && imported === undefined)
    fail(`${url} does not include Rivulet.`, `Begin it with: ${importLine("/rivulet-sw.js")}`);
  const script = isRivulet
    ? response
    : await loadScript(setup, urlIn({ ...setup, base: url.href }, imported ?? ""), { what, mode: "no-cors" });

  const fine = ok(
    `${url.pathname} is served for the scope ${scope.pathname}. Whether a browser activates it was not tested.`,
  );
  return { ...worstOf([otherRelease(script, version), ...findings], fine), value: response };
}
