import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import { demandLogin } from "../../support/login-origin.ts";
import { openStage, type Viewer } from "../../support/pages/stage.ts";
import { stats } from "../../support/pages/visit.ts";
import { runningServer } from "../../support/signaling/running-server.ts";
import { signedToken, TOKEN_SECRET } from "../../support/signaling/tokens.ts";
import { startTestOrigin } from "../../support/test-origin.ts";
import { waitFor } from "../../support/wait-for.ts";
import { waitingForHashes } from "../site/support/time-limits.ts";
import { withoutEnding } from "./support/cdn-stage.ts";
import { endingBytes, longFiles, longPlaylists } from "./support/long-video.ts";
import { MODULES, type OwnCode, PLAYERS } from "./support/own-settings-stage.ts";
import { untilReceived } from "./support/peer-bytes.ts";

declare const window: Window & { readonly loaded: Promise<string[]> };

const PAGES = {
  ...PLAYERS,
  videojs: {
    script: "video.js/dist/video.min.js",
    tags: '<script src="/sdk/rivulet-videojs.js"></script>',
    make: ({ setup = "" }: OwnCode) => `
      const player = videojs(video, { muted: true, autoplay: true });
      // Before it has played, it loads only one segment.
      player.one("playing", () => player.pause());
      player.on("error", () => errors.push(player.error().message));
      ${setup}
      player.src({ src: source, type: "application/x-mpegURL" });`,
  },
};

interface Scenario {
  readonly player: keyof typeof PAGES;
  readonly own: OwnCode;
  readonly header: "authorization" | "cookie";
  readonly hasService?: boolean;
}

const bytesOf = (text: string) => new TextEncoder().encode(text);

/** Two members watch a video that another site serves only with a login. */
async function watchTogether(t: TestContext, { player, own, header, hasService }: Scenario): Promise<void> {
  const site = await openStage({ sizes: {}, files: longFiles(), signaling: false });
  t.after(() => site.close());
  // A cookie for another site needs a secure context, which `localhost` is.
  const cdn = await startTestOrigin({ cors: false });
  t.after(() => cdn.close());
  const cdnUrl = cdn.url.replace("127.0.0.1", "localhost");
  const manifest = new TextDecoder()
    .decode(site.origin.files.get("/rivulet.json"))
    .replace(site.origin.url, cdnUrl);
  for (const [name, bytes] of Object.entries(longFiles())) cdn.files.set(`/assets/${name}`, bytes);
  for (const [name, text] of Object.entries(longPlaylists())) cdn.files.set(`/assets/${name}`, bytesOf(text));
  cdn.files.set("/login", new Uint8Array());
  if (!hasService) cdn.files.set("/assets/rivulet.json", bytesOf(manifest));
  const viewers = new Map<string, Viewer>();
  const bobHasPeer = async () => {
    const bob = viewers.get("bob");
    return bob && (await stats(bob)).peers.length > 0;
  };
  const requests = demandLogin(cdn, "/assets/", async ({ [header]: login = "" }, path) => {
    // Otherwise it is chance how much he loads before the connection is made.
    if (login === "member=bob" && path.endsWith(".m4s")) await waitFor(bobHasPeer, { seconds: 60 });
    return login.startsWith("member=");
  });
  cdn.server.prependListener("request", ({ url = "" }, response) => {
    const [, cookie] = /^\/login\?(.*)/.exec(url) ?? [];
    if (cookie) response.setHeader("set-cookie", `${cookie}; Secure; SameSite=None; Partitioned`);
  });
  const service = {
    // Without a mapping, the service pauses a title after five late downloads, which a busy machine brings about.
    originMap: [`${cdnUrl}/assets/=${cdnUrl}/assets/`],
    origins: [cdnUrl],
    manifestAllowPrivate: true,
    manifestRequireToken: true,
    manifestCredentials: JSON.stringify({ [cdnUrl]: { [header]: "member=service" } }),
  };
  const server = await runningServer(t, { tokenSecret: TOKEN_SECRET, ...(hasService && service) });
  const { script, tags, make } = PAGES[player];
  const source = player === "dash" ? "index.mpd" : "master.m3u8";
  site.origin.files.set("/player.js", readFileSync(new URL(script, MODULES)));

  const watch = async (name: string) => {
    const token = await signedToken({ streams: [`${cdnUrl}/assets/`] });
    const page = `<!doctype html><meta charset="utf-8"><title>video</title><link rel="icon" href="data:,">
<script src="/player.js"></script>
<script src="/sdk/rivulet.js" data-signal="${server.url}" data-token="${token}" data-auth-headers="${header}"></script>${tags}
<video muted></video>
<script type="module">
const video = document.querySelector("video");
const source = "${cdnUrl}/assets/${source}";
const login = "member=${name}";
const errors = [];
const isLoaded = () => video.buffered.length > 0 && video.buffered.end(video.buffered.length - 1) > video.duration - 1;
window.loaded = (async () => {
  await Rivulet.current.ready;
  await fetch("${cdnUrl}/login?" + login, { mode: "no-cors", credentials: "include" });
  ${make(own)}
  while (!isLoaded() && errors.length === 0) await new Promise((resolve) => setTimeout(resolve, 50));
  return errors;
})();
</script>`;
    site.origin.files.set(`/${name}.html`, bytesOf(page));
    requests.length = 0;
    const viewer = await site.open(
      `/${name}.html`,
      hasService && name === "bob" ? waitingForHashes : undefined,
    );
    viewers.set(name, viewer);
    assert.deepEqual(await viewer.page.evaluate(() => window.loaded), []);
    const logins = new Set(requests.map(({ headers }) => headers[header]));
    assert.deepEqual(
      [...logins].filter((login) => login !== "member=service"),
      [`member=${name}`],
    );
    assert.deepEqual(
      viewer.console.filter((line) => line.includes("[rivulet]")),
      [],
    );
    return viewer;
  };

  await watch("ann");
  const bob = await withoutEnding(cdn, () => watch("bob"));
  await untilReceived(bob, endingBytes());
}

const BY_XHR_SETUP = { settings: '{ xhrSetup: (xhr) => xhr.setRequestHeader("Authorization", login) }' };

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  "hls.js sends Authorization, and the service has a login of its own": {
    player: "hls",
    own: BY_XHR_SETUP,
    header: "authorization",
    hasService: true,
  },
  "hls.js sends cookies to another site": {
    player: "hls",
    own: { settings: "{ xhrSetup: (xhr) => { xhr.withCredentials = true; } }" },
    header: "cookie",
  },
  "hls.js sends Authorization by fetchSetup": {
    player: "hls",
    own: {
      settings: `{ progressive: true, fetchSetup: ({ url }, init) => {
        init.headers.set("Authorization", login);
        return new Request(url, init);
      } }`,
    },
    header: "authorization",
  },
  "Shaka Player sends cookies to another site": {
    player: "shaka",
    own: {
      settings: "{ streaming: { bufferingGoal: 60 } }",
      setup:
        "player.getNetworkingEngine().registerRequestFilter((_, request) => { request.allowCrossSiteCredentials = true; });",
    },
    header: "cookie",
  },
  "Video.js sends Authorization": {
    player: "videojs",
    own: {
      setup:
        "videojs.Vhs.xhr.onRequest((options) => ({ ...options, headers: { ...options.headers, Authorization: login } }));",
    },
    header: "authorization",
  },
  "dash.js sends Authorization": {
    player: "dash",
    own: {
      setup:
        "player.addRequestInterceptor(async (request) => Object.assign(request, { headers: { ...request.headers, Authorization: login } }));",
    },
    header: "authorization",
  },
};

for (const [what, scenario] of Object.entries(SCENARIOS))
  test(`${what}: a second member takes segments from the first, and each sends only its own login`, (t) =>
    watchTogether(t, scenario));
