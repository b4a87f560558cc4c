import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { assertLightApp, openAppStage, plainBytes } from "#test/e2e/players/support/app-stage.ts";
import { exampleOf, PEERS_MODULE } from "#test/e2e/players/support/cdn-stage.ts";
import { freePort } from "#test/support/free-port.ts";
import { release, typeIn } from "#test/support/project.ts";
import { assertMainJob, fileApp, openFileStage } from "./support/file-app.ts";
import { keepRunning } from "./support/running.ts";
import { projectSharing } from "./support/tools.ts";

const PACKAGES = ["next@16", "react@19", "react-dom@19", "hls.js@1"];
const PLAYER = exampleOf("React", "jsx", "docs/apps.md");
const PLAIN_PLAYER = PLAYER.replace("rivuletHls(rivulet)", "").replace(/^.*rivulet.*\n/gim, "");

const FILE_PAGE = `"use client";
    import { useEffect } from "react";
    import { create, offer } from "../app.js";
    if (typeof window === "undefined") create();
    export default function Page() {
      useEffect(() => {
        const rivulet = create();
        offer(rivulet);
        return () => void rivulet.destroy();
      }, []);
      return <p>Rendered</p>;
    }`;

const videoPage = (player: string) => `import { VideoPlayer } from "../../${player}";
  export default () => <VideoPlayer src="https://cdn.example/video/master.m3u8" />;`;

/** Builds and serves an app, and returns its URL. Each test has its own, because an app's pages share chunks. */
async function serve(t: TestContext, files: Readonly<Record<string, string>>): Promise<string> {
  const folder = await projectSharing(t, "next", [(await release()).sdk, ...PACKAGES], {
    "app/layout.js": "export default ({ children }) => <html><body>{children}</body></html>;",
    ...files,
  });
  assert.doesNotMatch(await typeIn(folder, "npx next build"), /\[rivulet\]|warning/i);
  const port = await freePort();
  await keepRunning(t, folder, `npx next start -H 127.0.0.1 -p ${port}`, /Ready/);
  return `http://127.0.0.1:${port}`;
}

test("an app that Next.js renders on the server fetches from peers and shares files", async (t) => {
  const stage = await openFileStage(t);
  const url = await serve(t, { "app.js": fileApp(stage), "app/page.js": FILE_PAGE });
  assert.equal(stage.origin.log.requests("/rivulet.json").length, 0);
  await assertMainJob(t, stage, `${url}/`);
});

test("the React component, rendered by Next.js, loads its engine only for a peer, and runs it in a worker", async (t) => {
  const stage = await openAppStage(t);
  const url = await serve(t, {
    "peers.js": stage.local(PEERS_MODULE),
    "VideoPlayer.jsx": `"use client";\n${PLAYER}`,
    "PlainPlayer.jsx": `"use client";\n${PLAIN_PLAYER}`,
    "app/watch/page.js": stage.local(videoPage("VideoPlayer.jsx")),
    "app/plain/page.js": stage.local(videoPage("PlainPlayer.jsx")),
  });
  await assertLightApp(t, stage, `${url}/watch`, await plainBytes(stage, `${url}/plain`));
});
