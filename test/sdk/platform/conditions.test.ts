import assert from "node:assert/strict";
import { test } from "node:test";
import { DEFAULTS } from "#sdk/client/options.ts";
import {
  browserConditions,
  type ConditionPolicy,
  type Conditions,
  type DocumentLike,
  type SharingLimit,
} from "#sdk/platform/conditions.ts";
import { TVS } from "../../support/platform/user-agents.ts";

/** The conditions of a device and a page, by the default policy where no other is given. */
function conditionsOf(
  navigator: object,
  { page, ...policy }: Partial<ConditionPolicy> & { page?: DocumentLike } = {},
): Conditions {
  return browserConditions({ ...DEFAULTS, ...policy }, navigator, page);
}

class Connection extends EventTarget {
  saveData = false;
  type: string | undefined;

  become(state: { saveData?: boolean; type?: string }): void {
    Object.assign(this, state);
    this.dispatchEvent(new Event("change"));
  }
}

test("uploads are allowed where the browser does not describe the connection", () => {
  for (const navigator of [{}, { connection: undefined }, { connection: {} }, { connection: "fast" }]) {
    const conditions = conditionsOf(navigator);
    assert.equal(conditions.sharingLimit, "none");
    conditions.onChange(() => assert.fail())();
  }
});

test("a visitor who saves data uploads nothing", () => {
  assert.equal(conditionsOf({ connection: { saveData: true } }).sharingLimit, "no-uploads");
});

test("a visitor on a mobile network uploads nothing, one on Wi-Fi does", () => {
  assert.equal(conditionsOf({ connection: { type: "cellular" } }).sharingLimit, "no-uploads");
  assert.equal(conditionsOf({ connection: { type: "wifi" } }).sharingLimit, "none");
});

test("a visitor on a metered connection uploads nothing", () => {
  assert.equal(conditionsOf({ connection: { metered: true } }).sharingLimit, "no-uploads");
});

test("a phone or tablet that does not report its connection type uploads nothing, unless the site ignores that", () => {
  const mac =
    "Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 Version/17.0 Safari/605.1.15";
  const iPhone = "Mozilla/5.0 (iPhone; CPU iPhone OS 17_0 like Mac OS X) AppleWebKit/605.1.15 Mobile/15E148";
  const android = "Mozilla/5.0 (Android 14; Mobile; rv:128.0) Gecko/128.0 Firefox/128.0";
  const unreported = [
    { userAgent: iPhone },
    { userAgent: mac, maxTouchPoints: 5 },
    { userAgent: android },
    { userAgent: android.replace("Mobile", "Tablet") },
    { userAgent: android, connection: {} },
    { userAgent: android, connection: { type: "unknown" } },
  ];
  for (const navigator of unreported) {
    const { sharingLimit, because } = conditionsOf(navigator);
    assert.deepEqual([sharingLimit, because], ["no-uploads", ["metered"]], JSON.stringify(navigator));
    assert.equal(conditionsOf(navigator, { metered: "ignore" }).sharingLimit, "none");
  }
  const unmetered = [
    { userAgent: mac, maxTouchPoints: 0 },
    { userAgent: "Mozilla/5.0 (Windows NT 10.0; Win64; x64)", maxTouchPoints: 10 },
    { userAgent: android, connection: { type: "wifi" } },
    { userAgent: android, connection: { type: "ethernet" } },
    { userAgent: android, connection: { metered: false } },
  ];
  for (const navigator of unmetered)
    assert.equal(conditionsOf(navigator).sharingLimit, "none", JSON.stringify(navigator));
});

test("a TV uploads unless it reports a metered connection", () => {
  for (const userAgent of Object.values(TVS)) {
    for (const connection of [undefined, {}, { type: "unknown" }, { type: "wifi" }, { type: "ethernet" }])
      assert.equal(conditionsOf({ userAgent, connection }).sharingLimit, "none", userAgent);
    assert.deepEqual(conditionsOf({ userAgent, connection: { type: "cellular" } }).because, ["metered"]);
  }
});

test("a phone whose app has TV in its name still counts as metered", () => {
  const userAgent = "Mozilla/5.0 (iPhone; CPU iPhone OS 17_0 like Mac OS X) Mobile/15E148 SmartTVGuide/2.1";
  assert.deepEqual(conditionsOf({ userAgent, maxTouchPoints: 5 }).because, ["metered"]);
});

class Page extends EventTarget {
  hidden = false;

  hide(hidden: boolean): void {
    this.hidden = hidden;
    this.dispatchEvent(new Event("visibilitychange"));
  }
}

class Battery extends EventTarget {
  charging = true;

  plug(charging: boolean): void {
    this.charging = charging;
    this.dispatchEvent(new Event("chargingchange"));
  }
}

test("a hidden page on battery uploads nothing until it is visible or the device is charging", async () => {
  const [page, battery] = [new Page(), new Battery()];
  const conditions = conditionsOf({ getBattery: () => Promise.resolve(battery) }, { page });
  const received: SharingLimit[] = [];
  const stop = conditions.onChange((sharingLimit) => received.push(sharingLimit));
  await Promise.resolve();
  page.hide(true);
  assert.deepEqual(received, []);
  battery.plug(false);
  page.hide(false);
  page.hide(true);
  battery.plug(true);
  assert.deepEqual(received, ["no-uploads", "none", "no-uploads", "none"]);
  stop();
  battery.plug(false);
  assert.deepEqual(received, ["no-uploads", "none", "no-uploads", "none"]);
  assert.equal(conditions.sharingLimit, "no-uploads");
});

test("a page that was hidden before the battery was known is notified then", async () => {
  const [page, battery] = [new Page(), new Battery()];
  page.hidden = true;
  battery.charging = false;
  const conditions = conditionsOf({ getBattery: () => Promise.resolve(battery) }, { page });
  const received: SharingLimit[] = [];
  conditions.onChange((sharingLimit) => received.push(sharingLimit));
  assert.equal(conditions.sharingLimit, "none");
  await new Promise(setImmediate);
  assert.deepEqual(received, ["no-uploads"]);
});

test("a hidden page uploads where the browser does not report the battery", async () => {
  const page = new Page();
  page.hidden = true;
  const refused = () => Promise.reject(new DOMException("No.", "NotAllowedError"));
  for (const navigator of [{}, { getBattery: refused }]) {
    const conditions = conditionsOf(navigator, { page });
    await new Promise(setImmediate);
    assert.equal(conditions.sharingLimit, "none");
  }
});

test("a listener receives each change, and only changes, until it is removed", () => {
  const connection = new Connection();
  const conditions = conditionsOf({ connection });
  const received: SharingLimit[] = [];
  const stop = conditions.onChange((sharingLimit) => received.push(sharingLimit));
  connection.become({ type: "wifi" });
  connection.become({ type: "cellular" });
  connection.become({ saveData: true });
  connection.become({ type: "wifi" });
  connection.become({ saveData: false });
  assert.deepEqual(received, ["no-uploads", "none"]);
  stop();
  connection.become({ saveData: true });
  assert.deepEqual(received, ["no-uploads", "none"]);
  assert.equal(conditions.sharingLimit, "no-uploads");
});

test("of the owner's policies for saving data and metered connections the strictest applies", () => {
  const [saving, paying] = [{ saveData: true }, { type: "cellular" }];
  const cases: readonly [object, Partial<ConditionPolicy>, SharingLimit][] = [
    [saving, { saveData: "no-peers" }, "no-peers"],
    [saving, { saveData: "ignore" }, "none"],
    [saving, { metered: "no-peers" }, "no-uploads"],
    [paying, { metered: "no-peers" }, "no-peers"],
    [paying, { metered: "ignore" }, "none"],
    [{ metered: true }, { metered: "no-peers" }, "no-peers"],
    [{ ...saving, ...paying }, { saveData: "no-peers" }, "no-peers"],
    [{ ...saving, ...paying }, { saveData: "ignore" }, "no-uploads"],
    [{ ...saving, ...paying }, { saveData: "ignore", metered: "ignore" }, "none"],
  ];
  for (const [connection, policy, expected] of cases)
    assert.equal(conditionsOf({ connection }, policy).sharingLimit, expected, JSON.stringify(policy));
});

test("the owner's policy for batteries may forbid all uploads, or none", async () => {
  const battery = new Battery();
  battery.charging = false;
  const [seen, hidden] = [new Page(), new Page()];
  hidden.hidden = true;
  const cases: readonly [ConditionPolicy["battery"], Page, SharingLimit][] = [
    ["no-uploads-hidden", seen, "none"],
    ["no-uploads-hidden", hidden, "no-uploads"],
    ["no-uploads", seen, "no-uploads"],
    ["no-uploads", hidden, "no-uploads"],
    ["ignore", hidden, "none"],
  ];
  for (const [policy, page, expected] of cases) {
    const conditions = conditionsOf({ getBattery: async () => battery }, { battery: policy, page });
    await new Promise(setImmediate);
    assert.equal(conditions.sharingLimit, expected, policy);
  }
});

test("with Global Privacy Control the policy allows no peers, those that TURN servers reach, or all", () => {
  const objecting = { globalPrivacyControl: true };
  const answers = (["no-peers", "relay", "ignore"] as const).map((policy) => {
    const { sharingLimit, relayOnly } = conditionsOf(objecting, { globalPrivacyControl: policy });
    return [sharingLimit, relayOnly];
  });
  assert.deepEqual(answers, [
    ["no-peers", false],
    ["none", true],
    ["none", false],
  ]);
  assert.equal(conditionsOf(objecting).sharingLimit, "no-peers");
  for (const globalPrivacyControl of [false, undefined, "1"]) {
    const { sharingLimit, relayOnly } = conditionsOf(
      { globalPrivacyControl },
      { globalPrivacyControl: "relay" },
    );
    assert.deepEqual([sharingLimit, relayOnly], ["none", false]);
  }
});

test("only the conditions that cause a sharing limit are named", () => {
  const device = { connection: { saveData: true, metered: true }, globalPrivacyControl: true };
  assert.deepEqual(conditionsOf(device).because, ["globalPrivacyControl", "saveData", "metered"]);
  const lenient = conditionsOf(device, { metered: "ignore", globalPrivacyControl: "relay" });
  assert.deepEqual(lenient.because, ["saveData"]);
  assert.deepEqual(conditionsOf({ doNotTrack: "1" }).because, []);
});

test("peers are forbidden while the connection is metered", () => {
  const connection = new Connection();
  const conditions = conditionsOf({ connection }, { metered: "no-peers" });
  const received: SharingLimit[] = [];
  conditions.onChange((sharingLimit) => received.push(sharingLimit));
  connection.become({ type: "cellular" });
  connection.become({ saveData: true });
  connection.become({ type: "wifi" });
  connection.become({ saveData: false });
  assert.deepEqual(received, ["no-peers", "no-uploads", "none"]);
});
