import { createHash } from "node:crypto";
import { decoded } from "../content/url-path.ts";

/** What a request is for, by its directive and those that it falls back to (CSP Level 3, "fallback list"). */
const DIRECTIVES = {
  script: ["script-src-elem", "script-src", "default-src"],
  worker: ["worker-src", "child-src", "script-src", "default-src"],
  connect: ["connect-src", "default-src"],
  frame: ["frame-src", "child-src", "default-src"],
  img: ["img-src", "default-src"],
  media: ["media-src", "default-src"],
} as const;

export interface CspRequest {
  readonly kind: keyof typeof DIRECTIVES;
  /** Undefined for an inline script. */
  readonly url: URL | undefined;
  readonly inline?: string;
  readonly nonce?: string | undefined;
  readonly integrity?: string | undefined;
  /** It is a `<script>` in the HTML, which `'strict-dynamic'` does not allow. */
  readonly isInHtml?: boolean;
}

/** One Content Security Policy. */
export class CspPolicy {
  readonly isReportOnly: boolean;
  readonly #self: URL;
  readonly #directives = new Map<string, readonly string[]>();

  /** The enforced and the report-only policies of a response. */
  static ofHeaders(headers: Headers, self: URL): CspPolicy[] {
    return [false, true].flatMap((isReportOnly) =>
      (headers.get(`content-security-policy${isReportOnly ? "-report-only" : ""}`) ?? "")
        .split(",")
        .filter((text) => text.trim())
        .map((text) => new CspPolicy(text, self, isReportOnly)),
    );
  }

  constructor(text: string, self: URL, isReportOnly = false) {
    this.isReportOnly = isReportOnly;
    this.#self = self;
    for (const directive of text.split(";")) {
      const [name = "", ...values] = directive.trim().split(/\s+/);
      if (!this.#directives.has(name.toLowerCase())) this.#directives.set(name.toLowerCase(), values);
    }
  }

  values(directive: string): readonly string[] | undefined {
    return this.#directives.get(directive);
  }

  has(directive: string, keyword: string): boolean {
    return this.values(directive)?.some((value) => value.toLowerCase() === keyword) ?? false;
  }

  /** The directive that blocks a request; undefined if it is allowed. */
  blocker(request: CspRequest): string | undefined {
    const directive = DIRECTIVES[request.kind].find((name) => this.#directives.has(name));
    return directive === undefined || this.#allows(directive, request) ? undefined : directive;
  }

  #allows(directive: string, { kind, url, inline = "", nonce, integrity, isInHtml }: CspRequest): boolean {
    const sources = this.values(directive) ?? [];
    const isScript = kind === "script" || kind === "worker";
    const isDynamic = isScript && this.has(directive, "'strict-dynamic'");
    if (nonce && sources.includes(`'nonce-${nonce}'`)) return true;
    if (!url) {
      const isStrict = isDynamic || sources.some((source) => /^'(nonce|sha\d+)-/i.test(source));
      const hashes = SRI_ALGORITHMS.map((algorithm) => sriHash(algorithm, inline));
      return isStrict
        ? hashes.some((hash) => sources.includes(`'${hash}'`))
        : this.has(directive, "'unsafe-inline'");
    }
    if (integrity?.match(/\S+/g)?.every((hash) => sources.includes(`'${hash}'`))) return true;
    return isDynamic ? !isInHtml : sources.some((source) => matches(source, url, this.#self));
  }
}

/** From the weakest to the strongest. */
export const SRI_ALGORITHMS = ["sha256", "sha384", "sha512"] as const;

export function sriHash(algorithm: string, data: string | Uint8Array): string {
  return `${algorithm}-${createHash(algorithm).update(data).digest("base64")}`;
}

const HOST_SOURCE = /^(?:([a-z][a-z\d+.-]*:)\/\/)?((?:\*\.)?[a-z\d.-]+|\*)(?::(\d+|\*))?(\/[^?#]*)?/i;

/** As browsers match: `https:` and a host without a scheme allow no WebSocket, whatever the specification intends. */
function matches(source: string, url: URL, self: URL): boolean {
  const lower = source.toLowerCase();
  if (lower === "*") return /^(http|ws)s?:$/.test(url.protocol);
  if (lower === "'self'") {
    const isAsSecure = (self.protocol === "http:" ? /^(http|ws)s?:$/ : /^(http|ws)s:$/).test(url.protocol);
    return isAsSecure && url.host === self.host;
  }
  if (/^[a-z][a-z\d+.-]*:$/.test(lower)) return schemeMatches(lower, url);
  const [whole, scheme = self.protocol, host = "", port, path = "/"] = HOST_SOURCE.exec(source) ?? [];
  if (!whole || !/^([?#]|$)/.test(source.slice(whole.length))) return false;
  const name = host.toLowerCase();
  const isHost = name.startsWith("*") ? url.hostname.endsWith(name.slice(1)) : url.hostname === name;
  const defaultPort = /^(http|ws)s:$/.test(url.protocol) ? "443" : "80";
  // Port 80 is upgraded with its scheme.
  const isPort =
    port === "*" || (url.port ? port === url.port : [undefined, defaultPort, "80"].includes(port));
  const [wanted, actual] = [decoded(path), decoded(url.pathname)];
  const isPath = wanted.endsWith("/") ? actual.startsWith(wanted) : actual === wanted;
  return schemeMatches(scheme.toLowerCase(), url) && isHost && isPort && isPath;
}

function schemeMatches(scheme: string, { protocol }: URL): boolean {
  return protocol === scheme || (/^(http|ws):$/.test(scheme) && protocol === scheme.replace(":", "s:"));
}
