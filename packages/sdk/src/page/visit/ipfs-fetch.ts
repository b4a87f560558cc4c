import type { RivuletError } from "../../base/errors.ts";
import type { IpfsAccess, IpfsExtension } from "../../client/extension.ts";
import { warnInConsole } from "../../platform/console.ts";
import { pageUrl } from "../../platform/urls.ts";
import type { VisitState } from "./visit-state.ts";

/** Browsers load no `ipfs:` URL themselves. Returns a `fetch` that does, without an engine. */
export function ipfsFetch(visit: Pick<VisitState, "scripts" | "options" | "page">): typeof fetch {
  const problem = (error: RivuletError) => {
    warnInConsole(error);
    visit.page.emitter.emit("problem", error);
  };
  let ipfs: IpfsAccess | undefined;
  return async (input, init) => {
    const { Ipfs } = (await visit.scripts.load("ipfs")) as IpfsExtension;
    ipfs ??= new Ipfs(visit.options.gateways, { pageUrl: pageUrl() }, problem);
    return ipfs.fetch(input, init);
  };
}
