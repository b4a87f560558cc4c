import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { INSTALL, projectWith, release, typeIn } from "#test/support/project.ts";

/*
 * Each program is compiled by itself, with only the packages that it needs installed. The expected errors show that a
 * type says what it means, rather than `any`.
 */

/**
 * The oldest and the newest. package-lint.test.ts checks every entry point in every resolution.
 * `hls`: a version of hls.js whose own types that compiler can read.
 */
const COMPILERS = [
  { version: "4.9", resolutions: ["node"], hls: "1.5" },
  { version: "latest", resolutions: ["node16", "bundler"], hls: "1" },
];

const PROGRAMS = {
  "modules.ts": `
    import { Rivulet, type RivuletError } from "@rivulet/sdk";
    import { formatManifest } from "@rivulet/sdk/content";
    import { type DashPlayer, rivuletDash } from "@rivulet/sdk/dash";
    import { parsePeerId, type PeerId } from "@rivulet/sdk/protocol";
    import { rivuletShaka, type ShakaPlayer } from "@rivulet/sdk/shaka";
    import { RivuletError as ShareError, share } from "@rivulet/sdk/share";

    export const rivulet = new Rivulet({ signal: "/signal", manifest: "/rivulet.json" });
    export const { stats, sharing, state } = rivulet;
    export const peers: PeerId[] = [parsePeerId(stats.peers[0].peer)];
    export const dash = (player: DashPlayer) => rivuletDash(player, rivulet);
    export const shaka = (player: ShakaPlayer) => rivuletShaka(player, rivulet);
    export const sent = share([new File([], "empty")], { signal: "/signal" });
    export const error: RivuletError = new ShareError("bad-link", "");
    export const text: string = formatManifest({ base: undefined, resources: [] });
    // @ts-expect-error
    new Rivulet({ signal: 7, manifest: "/rivulet.json" });
    // @ts-expect-error
    peers.push("text");

    // The modules leave the global name to the site.
    declare global { var Rivulet: number; interface Window { Rivulet: number } }
    window.Rivulet = 7;`,

  "scripts.ts": `
    import "@rivulet/sdk/rivulet.js";
    import * as hls from "@rivulet/sdk/rivulet-hls.js";
    import * as serviceWorker from "@rivulet/sdk/rivulet-sw.js";
    import * as shareWorker from "@rivulet/sdk/rivulet-share-worker.js";
    import { openPanel } from "@rivulet/sdk/rivulet-panel.js";
    import type * as sdk from "@rivulet/sdk";

    export const oneClass: sdk.Rivulet | undefined = window.Rivulet.current;
    export const stats: sdk.RivuletStats | undefined = window.Rivulet.current?.stats;
    openPanel(new Rivulet.Rivulet({ signal: "/signal", manifest: "/rivulet.json" }), { language: "de" }).close();
    // @ts-expect-error
    window.Rivulet.alow();`,

  "rooms.ts": `
    import { joinCall } from "@rivulet/sdk/call";
    import { joinRoom, newMemberKey, newRoomLink, type Room } from "@rivulet/sdk/room";
    import * as node from "@rivulet/sdk/room-node";
    import { receive, share } from "@rivulet/sdk/share";

    export const room = joinRoom(newRoomLink(), { signal: "/signal", state: { name: "ann" } });
    export const { self, members, library } = room;
    export const name: string = self.state.name;
    export const chat = room.topic<{ text: string }>("chat");
    export const call = joinCall(room);
    export const key = newMemberKey();
    export const bot: Room = node.joinRoom({ name: "lobby" }, { signal: "wss://signal.example" });
    export const file = library.fetch(library.find("alps")[0], receive).then((taken) => taken.file(0));
    share([], { signal: "/signal" }).then((sent) => library.publish(sent));
    // @ts-expect-error
    chat.send({ text: 7 });
    // @ts-expect-error
    node.joinRoom("link", {});
    // @ts-expect-error
    joinCall("link");

    // The modules leave the global names to the site.
    declare global { var RivuletRoom: number; var RivuletCall: number }`,

  "room-scripts.ts": `
    /// <reference types="@rivulet/sdk/rivulet-room.js" />
    /// <reference types="@rivulet/sdk/rivulet-call.js" />
    import type { Room } from "@rivulet/sdk/room";

    export const room: Room = RivuletRoom.joinRoom(RivuletRoom.newRoomLink(), { signal: "/signal" });
    window.RivuletCall.joinCall(room);
    // @ts-expect-error
    window.RivuletRoom.joinRoom(7, { signal: "/signal" });
    // @ts-expect-error
    RivuletCall.joinCall("link");`,

  "player.ts": `
    /// <reference types="@rivulet/sdk/rivulet.js" />
    /// <reference types="@rivulet/sdk/rivulet-hls.js" />
    import { rivuletHls } from "@rivulet/sdk/hls";
    import type { HlsConfig } from "hls.js";

    // A site's own declaration.
    declare global { interface Window { Rivulet: { allow(): void } } }
    export const config: Partial<HlsConfig> = rivuletHls(window.Rivulet.current!);
    // @ts-expect-error
    rivuletHls(7);
    export const ofTag: Partial<HlsConfig> = window.rivuletHls();`,

  "server.ts": `
    import { MemoryHub, startSignalingServer } from "@rivulet/signaling";

    export const server = startSignalingServer({ port: 0, logLevel: "warn" }, {}, new MemoryHub().connect);
    // @ts-expect-error
    startSignalingServer({ port: "0" });
    // @ts-expect-error
    startSignalingServer({}, { peerOfSecret: (secret: string) => secret });`,

  "both.ts": `
    import { parseContentId, parsePeerId, type PeerId, RivuletError, seededRandom } from "@rivulet/sdk/protocol";
    import { formatManifest } from "@rivulet/sdk/content";
    import { type BackplaneEvents, startSignalingServer, type Surroundings } from "@rivulet/signaling";

    startSignalingServer({}, { peerOfSecret: parsePeerId, random: seededRandom(1) });
    export const peerOf = (given: Surroundings): PeerId => given.peerOfSecret("secret");
    export const fail = (events: BackplaneEvents) => events.onDown(new RivuletError("aborted", ""));
    export const onDown: BackplaneEvents["onDown"] = (cause): RivuletError => cause;
    // @ts-expect-error
    startSignalingServer({}, { peerOfSecret: parseContentId });`,
};

for (const { version, resolutions, hls } of COMPILERS) {
  const title = `TypeScript ${version} (${resolutions.join(", ")})`;

  const compile = async (folder: string, rest: string) => {
    for (const resolution of resolutions) {
      const module = ["node16", "nodenext"].includes(resolution) ? resolution : "esnext";
      const flags = [
        "--strict --skipLibCheck false --skipDefaultLibCheck --declaration --outDir out --target es2020",
        `--module ${module} --moduleResolution ${resolution}`,
      ];
      await typeIn(folder, `node node_modules/typescript/bin/tsc ${flags.join(" ")} ${rest}`);
    }
  };

  test(`${title} compiles pages, which need neither Node's types nor a player that they do not import`, async (context) => {
    const { sdk } = await release();
    const folder = await projectWith(context, [sdk, `typescript@${version}`], PROGRAMS);
    for (const name of ["@types/node", "hls.js", "dashjs", "shaka-player"])
      assert.ok(!existsSync(join(folder, "node_modules", name)), `${name} was installed.`);
    await compile(folder, "--lib es2020,dom modules.ts rooms.ts");
    await compile(folder, "--lib es2020,dom scripts.ts room-scripts.ts");
    await typeIn(folder, `${INSTALL} hls.js@${hls}`);
    await compile(folder, "--lib es2020,dom player.ts");
  });

  test(`${title} compiles a server with its package alone, and one that gives it the SDK's values`, async (context) => {
    const { sdk, signaling } = await release();
    const folder = await projectWith(context, [signaling, `typescript@${version}`], PROGRAMS);
    await compile(folder, "--lib es2020 server.ts");
    await typeIn(folder, `${INSTALL} ${sdk}`);
    await compile(folder, "--lib es2020 both.ts");
  });
}
