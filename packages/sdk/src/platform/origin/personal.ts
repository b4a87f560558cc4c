import { hasPrivateDirective } from "../../base/http.ts";

/** Headers that browsers add themselves, and `Accept`. If one selects the response, that has `Vary` or fails its hashes. */
const STANDARD_HEADER =
  /^(accept(-language|-encoding)?|range|user-agent|referer|origin|sec-.*|priority|purpose|save-data|dnt)$/;

/**
 * These identify a request in a trace: W3C Trace Context and Baggage, Sentry, Zipkin, Jaeger, Datadog, New Relic, Elastic, AWS
 * X-Ray, Google Cloud, Application Insights and Dynatrace.
 */
const TRACING_HEADER =
  /^(trace(parent|state)|baggage|sentry-trace|b3|x-b3-.*|uber-trace-id|x-datadog-.*|newrelic|elastic-apm-traceparent|x-amzn-trace-id|x-cloud-trace-context|request-context|(x-)?request-id|x-dtpc)$/;

/** Whether a request header, in lower case, may be a credential. An unknown one may. */
export function isPersonalHeader(name: string): boolean {
  return !STANDARD_HEADER.test(name) && !TRACING_HEADER.test(name);
}

/** The first header by which the origin's response may be for this visitor alone. */
export function personalHeader(headers: Headers): string | undefined {
  return [...headers.keys()].find(isPersonalHeader);
}

export function isPersonal(headers: Headers): boolean {
  return personalHeader(headers) !== undefined;
}

/** The header by which a response says that it is for this visitor alone (RFC 9111 §5.2.2.7, §4.1). */
export function privateHeader(headers: Headers): string | undefined {
  if (hasPrivateDirective(headers.get("cache-control"))) return "Cache-Control: private";
  const vary = headers.get("vary") ?? "";
  return /authorization|cookie|\*/i.test(vary) ? `Vary: ${vary}` : undefined;
}

export function isPrivate(headers: Headers): boolean {
  return privateHeader(headers) !== undefined;
}
