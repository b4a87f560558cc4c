import type { ServiceContext } from "../../core.ts";
import { unlessGet } from "../../http/routes.ts";
import type { HttpRequest, HttpResponse } from "../../ports.ts";
import type { Service } from "../../service.ts";
import { asksForLandingPage, LANDING_PAGE } from "./landing-page.ts";
import { type PageFile, readPageFile } from "./page-file.ts";
import { selectionOf } from "./selection.ts";

/** Proxies pass the status page on, so it is never open as `/metrics` may be. */
const NO_TOKEN_SET: HttpResponse = {
  status: 403,
  body: { code: "no-token-set", message: "The status page is off. Start the server with --metrics-token." }, // No token is set. Set `metricsToken`.
};
const NO_SNIFFING = { "x-content-type-options": "nosniff" };

/** `/` and `/status`, which are public and have no data, and `/status.json`, with what the other services provide. */
export class StatusPage implements Service {
  readonly #context: ServiceContext;
  #file: PageFile | undefined;

  constructor(context: ServiceContext) {
    this.#context = context;
  }

  respond(request: HttpRequest): HttpResponse | Promise<HttpResponse> | undefined {
    if (asksForLandingPage(request)) return pageResponse(LANDING_PAGE);
    if (request.path === "/status") return unlessGet(request) ?? this.#page();
    if (request.path !== "/status.json") return undefined;
    return unlessGet(request) ?? this.#context.operatorToken.refusal(request) ?? this.#json(request);
  }

  async #page(): Promise<HttpResponse> {
    this.#file ??= await readPageFile();
    return pageResponse(this.#file);
  }

  async #json({ query }: HttpRequest): Promise<HttpResponse> {
    const { options, services } = this.#context;
    if (options.metricsToken === undefined) return NO_TOKEN_SET;
    const selection = selectionOf(new URLSearchParams(query));
    if (typeof selection === "string")
      return { status: 400, body: { code: "bad-request", message: selection } }; // An invalid parameter of `/status.json`. Read `message`.
    const body = { ...(await services.api().status(selection)), ...services.merged((one) => one.status?.()) };
    return { status: 200, body, headers: NO_SNIFFING };
  }
}

function pageResponse({ body, headers }: PageFile): HttpResponse {
  return { status: 200, body, headers: { ...headers, ...NO_SNIFFING } };
}
