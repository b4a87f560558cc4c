/** A page with a library, and a large file. Its code calls `finish` with what it has observed. */
export interface LibraryPage {
  readonly name: string;
  /** A module that loads the library, and sets its global. */
  readonly library: string;
  /** It runs before `body` is parsed. */
  readonly code: string;
  readonly body?: string;
  readonly file: "film.mp4" | "a.data";
  /** A first visit gets the download from a peer. */
  readonly isShared?: boolean;
}

export type Order = "after" | "before";

/** What a page can observe of its players, apart from the events whose number depends on the network. */
export const RECORDER = `<script>
  window.seen = { events: [], changes: [] };
  const players = [];
  const eventsOf = (player) => {
    if (!players.includes(player)) players.push(player);
    return (seen.events[players.indexOf(player)] ??= []);
  };
  for (const type of ["loadstart", "abort", "emptied", "error", "loadedmetadata", "play", "pause", "ratechange", "volumechange"])
    addEventListener(type, ({ target }) => target.play && eventsOf(target).push(type), true);
  new MutationObserver((records) => {
    for (const { target, attributeName } of records) if (target.play) seen.changes.push(attributeName);
  }).observe(document, { subtree: true, attributeFilter: ["autoplay", "preload", "src", "loading", "crossorigin"] });

  /** Runs while the first player waits for its server. The test lets that respond only after it. */
  const whenLoading = (run) =>
    addEventListener("loadstart", ({ target }) => (run(target), (window.hasRun = true)), { capture: true, once: true });
  const finish = (result) => (seen.result = result);
  const stateOf = ({ outerHTML, currentSrc, networkState, autoplay, preload, srcObject, paused }) =>
    ({ outerHTML, currentSrc, networkState, autoplay, preload, srcObject, paused });
  const played = (player) =>
    new Promise((resolve) => player.addEventListener("timeupdate", () => player.currentTime > 0.1 && resolve()));
  const digestOf = async (body) =>
    new Uint8Array(await crypto.subtle.digest("SHA-256", await new Response(body).arrayBuffer())).join();
  const byXhr = (url, headers = {}) =>
    new Promise((resolve, reject) => {
      const xhr = new XMLHttpRequest();
      xhr.open("GET", url);
      for (const header of Object.entries(headers)) xhr.setRequestHeader(...header);
      Object.assign(xhr, { responseType: "blob", onload: () => resolve(xhr.response), onerror: reject }).send();
    });
</script>`;

const VIDEO = '<video src="/film.mp4" autoplay muted loop playsinline></video>';

const SENTRY = `import * as Sentry from "@sentry/browser";
  window.Sentry = Sentry;
  const transport = () => ({ send: async () => ({}), flush: async () => true });
  const integrations = [Sentry.browserTracingIntegration()];
  Sentry.init({ dsn: location.origin.replace("//", "//key@") + "/1", integrations, tracesSampleRate: 1, transport });`;
/** Those of the page's own request. Sentry sees Rivulet's requests too, as it does any script's. */
const BREADCRUMBS = `Sentry.getIsolationScope().getScopeData().breadcrumbs
  .filter(({ data }) => data?.method === "GET" && /a\\.data$/.test(data.url)).map(({ category, data }) => [category, data.status_code])`;

const PACE = 'import Pace from "pace-js"; (window.Pace = Pace).start();';
const AFTER_PACE = `async (body) => {
  if (Pace.running) await new Promise((resolve) => Pace.once("hide", resolve));
  finish(await digestOf(body));
}`;

const JQUERY = 'import $ from "jquery"; window.$ = $;';

export const LIBRARY_PAGES: readonly LibraryPage[] = [
  {
    name: "Video.js",
    library: 'import videojs from "video.js"; window.videojs = videojs;',
    code: `whenLoading((video) => {
      const player = videojs(video, { "vtt.js": "data:text/javascript," });
      const events = [];
      player.on(["loadstart", "emptied", "abort", "error", "loadedmetadata", "play"], ({ type }) => events.push(type));
      played(video).then(() => finish([events, player.autoplay(), player.currentSrc()]));
    })`,
    body: VIDEO.replace("<video", '<video class="video-js"'),
    file: "film.mp4",
  },
  {
    name: "Sentry, by fetch",
    library: SENTRY,
    code: `fetch("a.data").then(({ body }) => digestOf(body)).then((digest) => finish([digest, ${BREADCRUMBS}]))`,
    file: "a.data",
    isShared: true,
  },
  {
    name: "Pace, by fetch",
    library: PACE,
    code: `fetch("a.data").then((response) => response.blob()).then(${AFTER_PACE})`,
    file: "a.data",
    isShared: true,
  },
  {
    name: "Pace, by XMLHttpRequest",
    library: PACE,
    code: `byXhr("a.data").then(${AFTER_PACE})`,
    file: "a.data",
  },
  {
    name: "Sentry, by XMLHttpRequest",
    library: SENTRY,
    code: `byXhr("a.data").then(digestOf).then((digest) => finish([digest, ${BREADCRUMBS}]))`,
    file: "a.data",
  },
  {
    name: "Plyr",
    library: 'import Plyr from "plyr"; window.Plyr = Plyr;',
    code: `whenLoading((video) => {
      const player = new Plyr(video, { loadSprite: false, iconUrl: "", storage: { enabled: false } });
      played(video).then(() => finish([player.autoplay, player.source]));
    })`,
    body: '<video autoplay muted loop><source src="/film.mp4" type="video/mp4"></video>',
    file: "film.mp4",
  },
  {
    name: "a carousel that clones its slides",
    library: `${JQUERY} require("slick-carousel");`,
    code: `whenLoading(() => {
      $("#slides").slick({ infinite: true });
      const videos = [...document.querySelectorAll("video")];
      const loaded = (video) => new Promise((resolve) => video.addEventListener("loadeddata", resolve));
      Promise.all(videos.map(loaded)).then(() => finish(videos.length));
    })`,
    body: `<div id="slides"><div>${VIDEO.replace("autoplay", 'preload="auto"')}</div><div>Text</div></div>`,
    file: "film.mp4",
  },
  {
    name: "a script for reduced motion",
    library: "",
    code: `whenLoading((first) => {
      const states = [stateOf(first), first.cloneNode().outerHTML];
      for (const video of document.querySelectorAll("video[autoplay]")) video.pause();
      first.addEventListener("canplaythrough", () => setTimeout(() => finish([states, first.paused])));
    })`,
    body: VIDEO,
    file: "film.mp4",
  },
  {
    name: "a script that pauses a copy, and mutes and starts the original",
    library: "",
    code: `whenLoading((video) => {
      const copy = document.body.appendChild(Object.assign(video.cloneNode(), { autoplay: true }));
      copy.pause();
      video.muted = true;
      const loaded = new Promise((resolve) => copy.addEventListener("loadedmetadata", resolve));
      video.play().then(() => Promise.all([played(video), loaded])).then(() => finish(copy.paused));
    })`,
    body: '<video src="/film.mp4" preload="auto" loop></video>',
    file: "film.mp4",
  },
  {
    name: "a script that replaces the source",
    library: "",
    code: `whenLoading((video) => {
      video.src = "/film.mp4#second";
      video.addEventListener("loadstart", () => played(video).then(() => finish(video.currentSrc)), { once: true });
    })`,
    body: VIDEO,
    file: "film.mp4",
  },
  {
    name: "a lazy loader",
    library: 'import "lazysizes"; import "lazysizes/plugins/unveilhooks/ls.unveilhooks.js";',
    code: "whenLoading((video) => played(video).then(() => finish(video.currentSrc)))",
    body: '<video class="lazyload" data-src="/film.mp4" autoplay muted loop></video>',
    file: "film.mp4",
  },
  {
    name: "Vue",
    library: 'import { createApp } from "vue/dist/vue.esm-bundler.js"; window.createApp = createApp;',
    code: `whenLoading(() => {
      const mounted = function () {
        played(this.$refs.film).then(() => finish(this.$refs.film.autoplay));
      };
      createApp({ mounted }).mount("#app");
    })`,
    body: `<div id="app">${VIDEO.replace("<video", '<video ref="film"')}</div>`,
    file: "film.mp4",
  },
  {
    name: "React with hydration",
    library: `import { createElement } from "react"; import { hydrateRoot } from "react-dom/client";
      Object.assign(window, { createElement, hydrateRoot });`,
    code: `whenLoading((video) => {
      const ref = (element) => void played(element).then(() => finish(element === video));
      const props = { src: "/film.mp4", autoPlay: true, muted: true, loop: true, playsInline: true, ref };
      hydrateRoot(document.querySelector("#app"), createElement("video", props));
    })`,
    body: `<div id="app">${VIDEO}</div>`,
    file: "film.mp4",
  },
  {
    name: "zone.js",
    library: 'import "zone.js";',
    code: `const tasks = [];
      const onScheduleTask = (parent, _, zone, task) => {
        if (task.source.startsWith("XMLHttpRequest.send")) tasks.push(task);
        return parent.scheduleTask(zone, task);
      };
      Zone.current.fork({ name: "app", onScheduleTask }).run(() =>
        byXhr("a.data").then((body) => {
          const { name } = Zone.current;
          digestOf(body).then((digest) => finish([digest, name, tasks.map(({ state }) => state)]));
        }),
      )`,
    file: "a.data",
  },
  {
    name: "axios",
    library: 'import axios from "axios"; window.axios = axios;',
    code: `axios.get("a.data", { responseType: "arraybuffer" })
      .then(async ({ status, headers, data }) => finish([status, headers["content-type"], await digestOf(data)]))`,
    file: "a.data",
  },
  {
    name: "jQuery",
    library: JQUERY,
    code: `$.ajax("a.data", { xhrFields: { responseType: "blob" } })
      .then(async (data, status) => finish([status, await digestOf(data)]))`,
    file: "a.data",
  },
];
