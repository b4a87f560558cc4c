import assert from "node:assert/strict";
import { test } from "node:test";
import { minute, SIGNAL_VERSION, second } from "@rivulet/sdk/protocol";
import { casesOf } from "#test/support/full.ts";
import { type Client, PolicyStage, SITE } from "../../support/signaling/policy-stage.ts";

const OTHER = "https://other.example";
const ids = (...clients: Client[]) => clients.map(({ peer }) => peer).sort();

test("only a page that follows policies is sent one, in the welcome and when that of its site changes", () => {
  const stage = new PolicyStage({ [SITE]: { mode: "dry-run" } });
  const clients = [
    stage.greeted("page"),
    stage.greeted("unmarked"),
    stage.greeted("exempt"),
    stage.greeted("page", OTHER),
  ];
  const news = () => clients.map((client) => stage.news(client));
  assert.deepEqual(news(), [["welcome dry-run"], ["welcome"], ["welcome"], ["welcome"]]);
  for (const expected of [["policy on"], []]) {
    stage.policies.setPolicies({ [OTHER]: { mode: "on" } });
    stage.pass(second);
    assert.deepEqual(news(), [expected, [], [], []]);
  }
  assert.equal(stage.rivulet.enforcer.hasWork, false);
});

for (const policy of [{ mode: "off" }, { mode: "dry-run" }, { sharePercent: 0 }, { minViewers: 3 }] as const)
  test(`under ${JSON.stringify(policy)} a site's pages meet nobody, while others in their swarm do`, () => {
    const stage = new PolicyStage();
    const early = stage.joined("page");
    stage.policies.setPolicies({ [SITE]: policy });
    stage.pass(second);
    const restricted = [early, stage.joined("page")];
    const free = [stage.joined("exempt"), stage.joined("page", OTHER), stage.joined("unmarked", "")];
    const all = [...restricted, ...free];
    for (const client of all) {
      const meets = free.includes(client) ? free.filter((other) => other !== client) : [];
      assert.deepEqual(stage.listedTo(client), ids(...meets));
      assert.deepEqual(
        all.filter((other) => stage.relays(client, other)),
        meets,
      );
    }
  });

test("`*` spares a program, but not a page in a sandboxed frame", () => {
  const stage = new PolicyStage({ "*": { mode: "off" } });
  const seeder = stage.joined("unmarked", "");
  stage.joined("page", "null");
  stage.joined("page", "");
  const { peers, members } = stage.announce(stage.joined("exempt"));
  assert.deepEqual([peers.map(({ peer }) => peer), members], [ids(seeder), 2]);
});

test("without uploads a page still gets seeders", () => {
  const stage = new PolicyStage({ "*": { uploads: false } });
  const seeder = stage.joined("exempt");
  assert.deepEqual(stage.listedTo(stage.joined("page")), ids(seeder));
});

test("a dry run's lone page is told when another has come, and when it has gone", () => {
  const stage = new PolicyStage({ "*": { mode: "dry-run" } });
  const first = stage.joined("page");
  const next = stage.joined("page");
  stage.pass(second);
  assert.deepEqual([stage.news(first), stage.news(next)], [["0 listed of 2"], []]);
  const third = stage.joined("exempt");
  assert.equal(stage.announce(first).members, 3);
  for (const { connection } of [next, third]) stage.disconnect(connection);
  stage.pass(minute);
  assert.deepEqual(stage.news(first), ["0 listed of 1"]);
});

test("phones that came first are told of a desktop within a second, and only once", () => {
  const stage = new PolicyStage();
  const phones = [stage.joinedWithoutUploads(), stage.joinedWithoutUploads()];
  const news = () => {
    stage.pass(second);
    return phones.map((phone) => stage.news(phone));
  };
  assert.deepEqual(news(), [[], []]);
  const desktop = stage.joined("page");
  assert.deepEqual(news(), [["1 listed of 3"], ["1 listed of 3"]]);
  stage.announce(desktop);
  stage.joined("page");
  assert.deepEqual(news(), [[], []]);
});

test("at `minViewers` the waiting pages are sent peers; seeders and other sites do not count", () => {
  const stage = new PolicyStage({ "*": { minViewers: 3 } });
  const [page, other] = [stage.joined("page"), stage.joined("page")];
  const seeder = stage.joined("exempt");
  const foreign = stage.joined("page", OTHER);
  assert.equal(stage.announce(page).members, 2);
  assert.deepEqual(stage.listedTo(stage.greeted("page")), ids(page, other, seeder));
  stage.pass(second);
  assert.deepEqual(
    [page, other, seeder, foreign].map((client) => stage.news(client)),
    [["3 listed of 5"], ["3 listed of 5"], [], []],
  );
});

test("below `minViewers` introductions stop immediately, and pages are told unless the swarm recovers soon", () => {
  const stage = new PolicyStage({ "*": { minViewers: 3 } });
  const [page, other] = [stage.joined("page"), stage.joined("page")];
  let third = stage.joined("page");
  stage.pass(second);
  for (const client of [page, other]) stage.take(client);
  for (let reload = 0; reload < 3; reload++) {
    stage.disconnect(third.connection);
    assert.equal(stage.relays(page, other), false);
    stage.pass(5 * second);
    third = stage.joined("page");
    stage.pass(second);
  }
  assert.deepEqual(stage.news(page), []);
  stage.disconnect(third.connection);
  stage.pass(20 * second);
  assert.deepEqual([stage.news(page), stage.news(other)], [["0 listed of 2"], ["0 listed of 2"]]);
});

test("when a policy is lifted, pages are sent peers without announcing", () => {
  const stage = new PolicyStage({ "*": { mode: "off" } });
  const clients = [stage.joined("page"), stage.joined("page")];
  stage.policies.setPolicies({});
  stage.pass(second);
  for (const client of clients) assert.deepEqual(stage.news(client), ["policy on", "1 listed of 2"]);
});

test("a page whose turn has not come is told before an offer or a response that needs the new policy", () => {
  const stage = new PolicyStage({ "*": { mode: "dry-run" } });
  const first = stage.joined("page");
  for (let n = 0; n < 12; n++) stage.joined("page");
  const [dialled, announcing] = [stage.joined("page"), stage.joined("page")];
  stage.policies.setPolicies({});
  stage.pass(1);
  assert.deepEqual([stage.news(dialled), stage.news(announcing)], [[], []]);
  assert.ok(stage.relays(first, dialled));
  stage.announce(announcing);
  for (const client of [dialled, announcing]) assert.equal(stage.news(client)[0], "policy on");
  stage.pass(second);
  assert.deepEqual([stage.news(dialled), stage.news(announcing)], [[], []]);
});

test("a page that reconnects gets the next policy on its new connection, and one that has left gets none", () => {
  const stage = new PolicyStage();
  const [old, gone] = [stage.joined("page"), stage.joined("page")];
  const again = stage.greeted("page", SITE, old);
  for (const { connection } of [old, gone]) stage.disconnect(connection);
  stage.policies.setPolicies({ "*": { mode: "off" } });
  stage.pass(second);
  assert.deepEqual(
    [old, gone, again].map((client) => stage.news(client)),
    [["error"], [], ["welcome", "policy off"]],
  );
});

for (const count of casesOf([2000, 100_000]))
  test(`${count} pages are told gradually, all within 20 s, although the policy keeps changing`, () => {
    const stage = new PolicyStage();
    const pages = Array.from({ length: count }, () => stage.greeted("page"));
    const steps = Array.from({ length: 20 }, (_, minViewers) => {
      stage.policies.setPolicies({ "*": { mode: "off", minViewers } });
      return stage.pass(second);
    }).flat();
    assert.ok(Math.max(...steps) <= count / 200);
    assert.equal(pages.filter((page) => stage.news(page).includes("policy off")).length, count);
  });

test("a waiting page is sent its peers when `minViewers` is reached or a dry run ends, even across a repeated hello", () => {
  for (const policy of [{ minViewers: 2 }, { mode: "dry-run" }] as const) {
    for (const greetsAgain of [false, true]) {
      const stage = new PolicyStage({ "*": policy });
      const waiting = stage.joined("page");
      stage.joined("page");
      if ("mode" in policy) {
        stage.pass(100);
        stage.policies.setPolicies({});
      }
      const { connection, peer, secret } = waiting;
      if (greetsAgain)
        stage.send(connection, { type: "hello", version: SIGNAL_VERSION, peer, secret, policy: true });
      stage.pass(100);
      assert.equal(stage.news(waiting).at(-1), "1 listed of 2");
    }
  }
});
