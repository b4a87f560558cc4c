import type { Selection, StatusBody } from "../../../monitoring/status.ts";
import { queryFor } from "../selection.ts";

export type Result =
  | { readonly type: "status"; readonly status: StatusBody }
  | { readonly type: "unauthorized" | "too-many-wrong-tokens" | "no-token-set" }
  | { readonly type: "failed"; readonly why: string };

const TIMEOUT_MS = 10_000;

export async function requestStatus(selection: Selection, token: string | undefined): Promise<Result> {
  // `fetch` would throw, as it does when the server is down.
  if (token !== undefined && !/^[!-~\u00a1-\u00ff]+$/.test(token)) return { type: "unauthorized" };
  const url = new URL(location.href);
  url.pathname = url.pathname.replace(/\/*$/, ".json");
  url.search = queryFor(selection);
  const abort = new AbortController();
  const timeout = setTimeout(() => abort.abort(), TIMEOUT_MS);
  try {
    const headers = token === undefined ? {} : { authorization: `Bearer ${token}` };
    const response = await fetch(url, { headers, signal: abort.signal, redirect: "error" });
    // A proxy's error page is no JSON, and its 401 or 429 says nothing about the token.
    const body = await response.json().catch(() => undefined);
    if (response.ok && body?.totals) return { type: "status", status: body };
    if (["unauthorized", "too-many-wrong-tokens", "no-token-set"].includes(body?.code))
      return { type: body.code };
    return { type: "failed", why: `The server or its proxy sent no data (HTTP ${response.status}).` };
  } catch {
    return { type: "failed", why: "The signaling server is unreachable." };
  } finally {
    clearTimeout(timeout);
  }
}
