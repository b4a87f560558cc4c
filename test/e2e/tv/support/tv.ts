import type { TestContext } from "node:test";
import { launchChromium87 } from "#test/support/old-chromium/chromium-87.ts";
import type { OldChromium } from "#test/support/old-chromium/launch.ts";
import type { TestOrigin } from "#test/support/test-origin.ts";
import { isAccessCheck } from "#test/support/withhold.ts";

/** Of an LG TV of 2022. */
const USER_AGENT =
  "Mozilla/5.0 (Web0S; Linux/SmartTV) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/87.0.4280.88 Safari/537.36 WebAppManager";

/** The options of a CDN that allows no request header, so that each preflight fails. */
export const PLAIN_CORS = { cors: false, headers: { "Access-Control-Allow-Origin": "*" } };

export async function openTv(t: TestContext): Promise<OldChromium> {
  const tv = await launchChromium87({ userAgent: USER_AGENT });
  t.after(() => tv.close());
  return tv;
}

/** Lists a TV's requests from now on, preflights too, as `METHOD PATH`, and then a range if there is one, and `check` for an access check. */
export function requestsOfTv({ server }: Pick<TestOrigin, "server">): readonly string[] {
  const requests: string[] = [];
  server.on("request", ({ method, url, headers }) => {
    // A preflight has the browser's own user agent.
    if (method === "OPTIONS" || headers["user-agent"] === USER_AGENT)
      requests.push(
        [method, url, headers.range, method === "GET" && isAccessCheck(headers) && "check"]
          .filter(Boolean)
          .join(" "),
      );
  });
  return requests;
}
