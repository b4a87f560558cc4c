import assert from "node:assert/strict";
import { test } from "node:test";
import type { PeerId } from "#sdk/base/ids.ts";
import { CONTENT, of, peerNo, Stage } from "#test/support/engine/stage.ts";

const [ANN, BOB] = [peerNo(1), peerNo(2)];

function announced(have: number[] = []) {
  const stage = new Stage();
  stage.input({ type: "tracker", tracker: { state: "up" } });
  stage.add(CONTENT, have);
  const list = (...peers: PeerId[]) =>
    stage.input({
      type: "candidates",
      content: CONTENT.content,
      candidates: peers.map((peer) => ({ peer, complete: true })),
      intervalMs: 120_000,
    });
  return { stage, list, join: (name?: string) => stage.input({ type: "site-group", name }) };
}

test("joining a site group ends earlier connections and dials, once; its members are dialled again", () => {
  const { stage, list, join } = announced();
  stage.meet(ANN);
  list(BOB);
  const effects = join("@");
  assert.deepEqual(
    [of(effects, "disconnect").map(({ peer }) => peer), of(effects, "dial")],
    [[ANN, BOB], []],
  );
  assert.deepEqual(
    of(list(ANN), "dial").map(({ peer }) => peer),
    [ANN],
  );
  assert.deepEqual(of([...join("@"), ...join(undefined)], "disconnect"), []);
});

test("only a peer without a connection in its address's group says so, after 15 s", () => {
  const aloneAfter = (name: string, meets: boolean) => {
    const { stage, list, join } = announced();
    join(name);
    list();
    assert.deepEqual(of(stage.wait(14_000), "announce"), []);
    if (meets) stage.meet(ANN);
    return of(stage.wait(1500), "announce").map(({ alone }) => alone);
  };
  assert.deepEqual(
    [aloneAfter("@", false), aloneAfter("@", true), aloneAfter("hq", false)],
    [[true], [undefined], []],
  );
});

/** Whether a viewer in its address's group, connected to `ANN`, says `alone` while it requests segments at these gaps. */
function watch(gapsMs: number[], each: (stage: Stage) => unknown = () => undefined, members = 5) {
  const viewer = announced([0]);
  const { stage, join } = viewer;
  const { content } = CONTENT;
  join("@");
  stage.input({ type: "candidates", content, candidates: [], intervalMs: 120_000, members });
  stage.meet(ANN, { wants: true });
  for (const [segment, gapMs] of [0, ...gapsMs].entries()) {
    for (let waited = 0; waited < gapMs; waited += 1000) {
      stage.wait(1000);
      // This withdraws the requests that it has not served, so it is not snubbed.
      for (const type of ["choke", "unchoke"] as const) stage.receives(ANN, { type, handle: 0, request: 0 });
    }
    each(stage);
    stage.input({ type: "playing", content, playing: { track: 1, segment } });
  }
  stage.wait(1000);
  return { ...viewer, isAlone: of(stage.effects, "announce").some(({ alone }) => alone) };
}

const STEADY = Array<number>(8).fill(4000);

test("a viewer whose peers neither give nor take its video says that it is alone, and closes them when let out", () => {
  const { isAlone, join } = watch(STEADY);
  assert.ok(isAlone);
  assert.deepEqual(
    of(join(undefined), "disconnect").map(({ peer }) => peer),
    [ANN],
  );
});

test("a viewer stays in its group while it uploads, has a source, pauses, or is one of many", () => {
  let request = 0;
  const upload = (stage: Stage) => {
    stage.receives(ANN, {
      type: "request",
      handle: 1,
      request: ++request,
      piece: 0,
      offset: 0,
      length: 1024,
    });
  };
  const download = (stage: Stage) => {
    stage.receives(ANN, { type: "have", handle: 1, request: 0, pieces: [1] });
    stage.want({ playing: true });
  };
  assert.deepEqual(
    [watch(STEADY, upload), watch(STEADY, download), watch([60_000]), watch(STEADY, undefined, 150)].map(
      ({ isAlone }) => isAlone,
    ),
    [false, false, false, false],
  );
});

test("a download is alone if no connected peer has its content open", () => {
  const isAlone = (closes: boolean) => {
    const { stage, list, join } = announced();
    join("@");
    stage.meet(ANN);
    stage.want();
    list();
    stage.wait(14_000);
    if (closes) stage.receives(ANN, { type: "close", handle: 1, request: 0 });
    const [announce] = of(stage.wait(1500), "announce");
    return [announce?.alone, of(stage.effects, "disconnect").length];
  };
  assert.deepEqual(
    [isAlone(true), isAlone(false)],
    [
      [true, 0],
      [undefined, 0],
    ],
  );
});

test("a peer that was let out of its group keeps saying so, although it has peers", () => {
  const { stage, list, join } = announced();
  join("@");
  list();
  stage.wait(15_500);
  join(undefined);
  list();
  stage.wait(119_000);
  stage.meet(ANN);
  assert.deepEqual(
    of(stage.wait(2000), "announce").map(({ alone }) => alone),
    [true],
  );
});

test("rejoining a group after the server's restart closes only the connections that were opened in between", () => {
  const closedBy = (name: string) => {
    const { stage, join } = announced();
    join("@");
    stage.meet(ANN);
    stage.wait(1000);
    assert.deepEqual(of(join(undefined), "disconnect"), []);
    stage.meet(BOB);
    return of(join(name), "disconnect").map(({ peer }) => peer);
  };
  assert.deepEqual([closedBy("@"), closedBy("hq")], [[BOB], [ANN, BOB]]);
});
