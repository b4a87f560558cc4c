import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import type { RivuletStats } from "#sdk/client/stats/statistics.ts";
import { IN_PARALLEL, launchChromium, WITHOUT_GPU } from "#test/support/chromium.ts";
import { casesOf, isFull } from "#test/support/full.ts";
import { holdResponses } from "#test/support/hold-responses.ts";
import { waitFor } from "#test/support/wait-for.ts";
import { HARMLESS, MISTAKES, type Mistake } from "./support/mistakes.ts";
import {
  ADAPTER,
  GUIDE,
  HLS,
  hasPlayed,
  makeVideo,
  openSite,
  panelSays,
  player,
  RIVULET,
  type Setup,
  VIDEO,
  type Visitor,
} from "./support/owner-site.ts";

type Shared = Parameters<typeof openSite>[1];

const clip = (attributes: string) => `<video autoplay muted ${attributes} src="CDN/video/clip.mp4"></video>`;
const excluding = (glob: string) => RIVULET.replace("data-signal", `data-exclude="${glob}" data-signal`);

const QUIET: Readonly<Record<string, Setup & { readonly needsPeer?: boolean }>> = {
  alone: {},
  "in a control group": { policy: { controlPercent: 100 }, needsPeer: true },
  "with a stream that the server excludes": { server: { manifestExclude: ["CDN/video/"] }, needsPeer: true },
  "with an MP4 that it excludes": { html: clip("controls") + excluding("/video/*.mp4") },
  "beside a background clip": { html: GUIDE + clip("loop") },
  "with only a background clip": { html: clip("loop").replace("clip.mp4", "film.mp4") + RIVULET },
  "during an advert, before it has a player": { html: clip("") + HLS + RIVULET + ADAPTER },
  "beside a teaser with controls, before it has a player": {
    html: clip("controls") + HLS + RIVULET + ADAPTER,
  },
  "during an advert, while its player waits": {
    html: VIDEO + HLS + RIVULET + ADAPTER + player("autoStartLoad: false") + clip("controls"),
  },
};

test("a page says why it saves nothing", { concurrency: 2 }, async (t) => {
  const { browser, close } = await launchChromium({
    args: [...IN_PARALLEL, ...WITHOUT_GPU, "--disable-features=WebRtcHideLocalIpsWithMdns"],
  });
  t.after(close);
  const shared = { browser, video: makeVideo(t, isFull ? 180 : 30) };
  await Promise.all([
    ...casesOf(MISTAKES).map((mistake) =>
      t.test(
        `with ${mistake.name}${mistake.fixed ? ", and shares once the advice is followed" : ""}`,
        async (t) => {
          const groups = await assertAdvice(t, shared, mistake);
          if (mistake.fixed) await assertShares(t, shared, mistake.fixed(...groups));
        },
      ),
    ),
    ...casesOf(Object.entries(HARMLESS), 0).map(([name, setup]) =>
      t.test(`a page with ${name} shares, and says nothing`, (t) => assertShares(t, shared, setup)),
    ),
    ...casesOf(Object.entries(QUIET), 0).map(([name, setup]) =>
      t.test(`a page says nothing, and loads no advice, ${name}`, async (t) => {
        const { visit, site } = await openSite(t, shared, setup);
        const viewers = setup.needsPeer ? [await visit(), await visit()] : [await visit()];
        // The page looks after 5 s.
        for (const viewer of viewers) await hasPlayed(viewer, 6.5);
        assert.deepEqual(
          viewers.flatMap(({ lines }) => lines()),
          [],
        );
        assert.equal(site.log.bytes("/rivulet-advice.js"), 0);
      }),
    ),
  ]);
});

function statsOf({ page }: Visitor): Promise<RivuletStats> {
  return page.evaluate("(window.rivulet ?? Rivulet.current).stats") as Promise<RivuletStats>;
}

/** Returns the groups of `says`. */
async function assertAdvice(t: TestContext, shared: Shared, mistake: Mistake): Promise<string[]> {
  const { says, never, cause, check = says } = mistake;
  const site = await openSite(t, shared, mistake);
  if (mistake.needsPeer) await hasPlayed(await site.visit(), 1);
  const viewer = await site.visit();
  const lines = () => viewer.lines().filter((line) => !mistake.earlier?.test(line));
  await waitFor(() => lines()[0], { seconds: 60 }).catch(async () =>
    assert.fail(`The console is silent: ${JSON.stringify(await statsOf(viewer))}`),
  );
  const [line = ""] = lines();
  assert.match(site.general(line), says);

  if (cause)
    await waitFor(async () => (await site.server.status()).causes, {
      until: (causes) => Object.keys(causes ?? {}).join() === cause,
    });
  if (!mistake.hasNoPanel) await panelSays(viewer, (text) => says.test(site.general(text)));
  const findings = (await site.check()).map(site.general);
  if (check) assert.match(findings[0] ?? "check passes", check);
  else assert.deepEqual(findings, []);
  if (never) assert.doesNotMatch([line, ...findings].join("\n"), never);
  assert.deepEqual(lines(), [line]);
  await site.leave();
  return says.exec(site.general(line))?.slice(1) ?? [];
}

async function assertShares(t: TestContext, shared: Shared, setup: Setup): Promise<void> {
  const site = await openSite(t, shared, setup);
  const first = await site.visit();
  await hasPlayed(first, 2);
  const second = await (setup.session ? visitWithFullBuffer(site, first) : site.visit());
  await waitFor(() => statsOf(second), {
    until: ({ peerBytes }) => peerBytes > 0,
    seconds: 60,
    otherwise: "Nothing came from the peer",
  });
  assert.deepEqual([...first.lines(), ...second.lines(), ...(await site.check())], []);
}

/** On a busy machine, a peer's segments are late for a short buffer, and with `--origins` a few late ones pause hashing. */
async function visitWithFullBuffer(
  { site, visit }: Awaited<ReturnType<typeof openSite>>,
  first: Visitor,
): Promise<Visitor> {
  const until = ({ page }: Visitor, code: string) =>
    waitFor(() => page.evaluate(code), { seconds: 60, otherwise: code });
  const buffer = (viewer: Visitor, seconds: number) =>
    until(
      viewer,
      `hls.media.pause(), hls.config.maxBufferLength = hls.config.maxMaxBufferLength = ${seconds}, hls.mainForwardBufferInfo.len >= ${seconds}`,
    );
  await buffer(first, 70);
  const release = holdResponses(site, "/rivulet-viewer.js");
  const second = await visit();
  await hasPlayed(second, 0.2);
  await buffer(second, 34).finally(release);
  await until(second, "Rivulet.current.stats.peers.length");
  await buffer(second, 60);
  return second;
}
