import type { HttpRequest } from "../../ports.ts";
import { type PageFile, pageFileOf } from "./page-file.ts";

/** The status page's colours. */
const STYLE = `
:root { color-scheme: light dark; background: #f4f6f4; color: #13201e; --accent: #0a7868; font: 1rem/1.5 system-ui, sans-serif }
@media (prefers-color-scheme: dark) { :root { background: #0c1312; color: #e7efec; --accent: #3fcdb4 } }
main { max-width: 34rem; margin: 18vh auto 0; padding: 0 1rem }
h1 { margin: 0.5rem 0; font-size: 1.5rem; line-height: 1.25; letter-spacing: -0.02em }
code { font-size: 0.9375rem; overflow-wrap: anywhere }
a { color: var(--accent); font-weight: 600 }`;

/** Only the browser knows the public URL: a proxy may end TLS, and strip a path prefix. */
const SCRIPT = `
const base = location.origin + location.pathname.replace(/[/]+$/, "");
document.querySelector("a").href = base + "/status";
document.querySelector("code").textContent = base.replace("http", "ws");`;

const LOGO =
  "data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 32 32' fill='none' stroke='%2312a38c' stroke-width='3.4' " +
  "stroke-linecap='round'%3E%3Cpath d='M3.5 16C14 16 13 7 28.5 7M3.5 16H28.5M3.5 16C14 16 13 25 28.5 25'/%3E%3C/svg%3E";

const HTML = `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Rivulet signaling server</title>
<link rel="icon" href="${LOGO}">
<style>${STYLE}</style><script type="module">${SCRIPT}</script>
<main>
<img src="${LOGO}" alt="" width="40" height="40">
<h1>Rivulet signaling server</h1>
<p>This server connects a site's viewers, so that they can load its video and files from each other.</p>
<p>Pages reach it at <code>this address</code>.</p>
<p><a href="status">Open the status page</a></p>
</main>
</html>
`;

/** For a person who opens the signaling URL in a browser. */
export const LANDING_PAGE: PageFile = pageFileOf(Buffer.from(HTML));

/** A WebSocket handshake whose `Upgrade` header a proxy has dropped must still get status 426. */
export function asksForLandingPage({ path, headers }: HttpRequest): boolean {
  return path === "/" && /\btext\/html\b/i.test(headers.accept ?? "") && !headers["sec-websocket-key"];
}
