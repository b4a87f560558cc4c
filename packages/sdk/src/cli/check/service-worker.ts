import { parseUrl } from "../../platform/urls.ts";
import { textOf } from "../prepare/html-page.ts";
import { registrationsIn } from "../prepare/own-service-worker.ts";
import { type Found, fail, ok, skipped, stop, warning, worstOf } from "./checklist.ts";
import type { HttpResponse } from "./http-client.ts";
import { loadScript, otherRelease, urlIn } from "./scripts.ts";
import type { Setup } from "./tag.ts";

/** The Service Worker's script; undefined if the tag names none. */
export function workerUrlOf({ site: { worker = "off" }, base }: Setup): URL | undefined {
  return worker === "off" ? undefined : parseUrl(worker, base);
}

/** @param version that of `rivulet.js` */
export async function checkServiceWorker(
  setup: Setup,
  version: string | undefined,
): Promise<Found<HttpResponse>> {
  const url =
    workerUrlOf(setup) ??
    stop(skipped("No data-worker: only data-rivulet, players and rivulet.fetch use peers."));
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
    fail(`${url} does not include Rivulet.`, 'Begin it with importScripts("/rivulet-sw.js").');
  const script = isRivulet
    ? response
    : await loadScript(setup, urlIn({ ...setup, base: url.href }, imported ?? ""), { what, mode: "no-cors" });

  const other = setup.html
    .all("script")
    .flatMap((one) => registrationsIn(textOf(one)))
    .map(({ url: path }) => parseUrl(path, setup.base))
    .find((one) => one && one.pathname !== url.pathname && setup.url.href.startsWith(folderOf(one)));
  const findings = [
    otherRelease(script, version),
    other &&
      warning(
        `The page also registers ${other.pathname}, which replaces Rivulet's Service Worker.`,
        `Begin that script with importScripts("${script.url.pathname}"), and set data-worker="${other.pathname}".`,
      ),
  ];
  return { ...worstOf(findings, ok(`${url.pathname} controls ${scope.pathname}`)), value: response };
}

function folderOf({ origin, pathname }: URL): string {
  return origin + pathname.replace(/[^/]*$/, "");
}
