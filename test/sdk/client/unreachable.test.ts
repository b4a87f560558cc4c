import assert from "node:assert/strict";
import { test } from "node:test";
import type { Party, Unreachable } from "#sdk/client/unreachable.ts";
import type { Transport } from "#sdk/engine/ports.ts";
import { openVirtualSite } from "#test/support/client/virtual-site.ts";
import { bytesIn, VIDEO } from "../../support/client/site.ts";

/** What a browser keeps from one page to the next; the test waits for it to change. */
class Kept implements Unreachable {
  readonly parties = new Set<Party>();
  #changed = (): void => undefined;

  has(party: Party): boolean {
    return this.parties.has(party);
  }

  set(party: Party, isUnreachable: boolean): void {
    if (isUnreachable) this.parties.add(party);
    else this.parties.delete(party);
    this.#changed();
  }

  async until(wished: readonly Party[]): Promise<void> {
    while ([...this.parties].join() !== wished.join())
      await new Promise<void>((resolve) => {
        this.#changed = resolve;
      });
  }
}

/** Dials that are answered, and lead nowhere. `onDial` is called once there is one. */
function walled({ connect }: Transport, onDial: () => void): Transport {
  return {
    connect: (options) => {
      setImmediate(onDial);
      const events = { ...options.events, onOpen: () => undefined, onFrame: () => undefined };
      return connect({ ...options, events });
    },
  };
}

const PATIENT = { patienceMs: 60_000 };

test("a signaling server that never responds delays one page, and no later one until it responds again", async (t) => {
  const { network, visit } = await openVirtualSite(t);
  const unreachable = new Kept();
  network.trackerAnswers = false;
  const open = async () => {
    const { rivulet } = visit({ environment: { unreached: unreachable } });
    await rivulet.ready;
    return rivulet;
  };
  const first = await open();
  assert.equal(first.company, undefined, "there may be peers");
  await unreachable.until(["tracker"]);
  await first.destroy();
  assert.equal((await open()).company, false);
  network.trackerAnswers = true;
  await open();
  await unreachable.until([]);
});

test("dials that lead nowhere are waited for by one page, not by the next, until one leads somewhere", async (t) => {
  const { network, visit } = await openVirtualSite(t);
  const seeder = visit();
  await bytesIn(await seeder.rivulet.fetch("/video.bin"));
  const unreachable = new Kept();
  const hasPeers: (boolean | undefined)[] = [];
  for (const _ of ["first", "next"]) {
    let dialled = (): void => undefined;
    const dialling = new Promise<void>((resolve) => {
      dialled = resolve;
    });
    const transport = () => walled(network.transport(), dialled);
    const { rivulet } = visit({ options: PATIENT, environment: { unreached: unreachable, transport } });
    await dialling;
    hasPeers.push(rivulet.company);
    assert.deepEqual(await bytesIn(await rivulet.fetch("/video.bin")), VIDEO);
    assert.equal(rivulet.stats.peerBytes, 0);
    await unreachable.until(["peers"]);
    assert.equal(rivulet.company, false);
    await rivulet.destroy();
  }
  assert.deepEqual(hasPeers, [true, false], "while they are being dialled");
  const { first } = visit({ options: PATIENT, environment: { unreached: unreachable } });
  await first("peer-connected");
  assert.deepEqual([...unreachable.parties], []);
});

test("a page that keeps nothing on disk keeps nothing of this either, and goes by nothing", async (t) => {
  const { network, visit } = await openVirtualSite(t);
  const unreachable = new Kept();
  unreachable.set("tracker", true);
  network.trackerAnswers = false;
  const { rivulet } = visit({ options: { store: "memory" }, environment: { unreached: unreachable } });
  await rivulet.ready;
  assert.equal(rivulet.company, undefined);
});
