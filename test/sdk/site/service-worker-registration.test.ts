import assert from "node:assert/strict";
import { test } from "node:test";
import { deferred } from "#sdk/platform/timers.ts";
import { queueRegistration } from "#sdk/site/registration-queue.ts";
import { settled } from "../../support/client/sample.ts";
import {
  FakeContainer,
  FakeRegistration,
  linkedPage,
  WORKER_URL,
} from "../../support/site/fake-container.ts";
import { waitFor } from "../../support/wait-for.ts";

const READY = { ready: Promise.resolve(), role: "follower" } as const;
const OWN = "https://site.example/sw.js";

/** A browser in which the site has registered a worker of its own. */
function withOwnWorker(which: "installing" | "waiting" | "active" = "active") {
  const container = new FakeContainer();
  container.worker.scriptURL = OWN;
  container.registration = Object.assign(new FakeRegistration(), { [which]: container.worker });
  return container;
}

for (const which of ["installing", "waiting", "active"] as const)
  test(`a site's own Service Worker that is ${which} stays, and the console says how to use both`, async (t) => {
    const container = withOwnWorker(which);
    const { workerClient, complaints } = linkedPage(t, { controlled: which === "active", container });
    assert.equal(await workerClient.serves(READY), false);
    assert.deepEqual(container.registered, []);
    await waitFor(() => complaints.length > 0);
    assert.deepEqual(complaints.slice(1), []);
    assert.match(
      complaints[0] ?? "",
      /\/sw\.js stays.*importScripts\("\/rivulet-sw\.js"\).*data-worker="\/sw\.js"/,
    );
  });

test("a Service Worker that the site is about to register stays as well", async (t) => {
  const container = new FakeContainer();
  const registration = new FakeRegistration();
  container.registration = registration;
  const { workerClient, complaints } = linkedPage(t, { controlled: false, container });
  const serving = workerClient.serves(READY);
  container.worker.scriptURL = OWN;
  registration.installing = container.worker;
  registration.dispatchEvent(new Event("updatefound"));
  assert.equal(await serving, false);
  assert.deepEqual([container.registered, complaints.length], [[], 1]);
});

test("a site's own Service Worker that imports Rivulet's counts as Rivulet's", async (t) => {
  for (const url of [OWN, WORKER_URL]) {
    const container = withOwnWorker();
    container.worker.isOurs = true;
    const { workerClient, complaints } = linkedPage(t, { url, container });
    assert.equal(await workerClient.serves(READY), true);
    assert.deepEqual([container.registered, complaints], [[], []]);
  }
});

test("an earlier worker of Rivulet's makes way for the one that is named now", async (t) => {
  const container = new FakeContainer();
  container.worker.scriptURL = "https://site.example/rivulet-sw-1.js";
  container.registration = Object.assign(new FakeRegistration(), { active: container.worker });
  const { workerClient } = linkedPage(t, { container });
  assert.equal(await workerClient.serves(READY), true);
  await waitFor(() => container.registered.length > 0);
});

test("the scope is the script's folder, or the nearest one above it that contains the page", async (t) => {
  const cases = [
    ["/rivulet-sw.js", "/"],
    ["/shop/rivulet-sw.js", "/shop/"],
    ["/shop/js/rivulet-sw.js", "/shop/"],
    ["/js/lib/rivulet-sw.js", "/"],
  ];
  for (const [path, scope] of cases) {
    const { container } = linkedPage(t, { url: `https://site.example${path}` });
    await waitFor(() => container.scopes.length > 0);
    assert.deepEqual(container.scopes, [`https://site.example${scope}`]);
  }
});

test("a Service Worker whose scope lacks the page is not waited for, and the console says where it belongs", async (t) => {
  const url = "https://site.example/js/rivulet-sw.js";
  const { workerClient, complaints } = linkedPage(t, {
    url,
    controlled: false,
    refusal: "Not under the max scope",
  });
  // Only where there is a worker does a leader wait for its message.
  assert.equal(await workerClient.serves({ ready: Promise.resolve(), role: "leader" }), false);
  assert.match(
    complaints.join(),
    /serve it in https:\/\/site\.example\/, or with the header Service-Worker-Allowed: \/$/,
  );
});

test("what the page's policy forbids is called by the directive that has to allow it", async (t) => {
  const container = new FakeContainer();
  container.register = async (url) => {
    const violation = { blockedURI: url, effectiveDirective: "worker-src", disposition: "enforce" };
    setTimeout(() => document.dispatchEvent(Object.assign(new Event("securitypolicyviolation"), violation)));
    throw new DOMException("It violates the policy.", "SecurityError");
  };
  const { workerClient, complaints } = linkedPage(t, { controlled: false, container });
  assert.equal(await workerClient.serves(READY), false);
  assert.match(
    complaints.join(),
    /Content-Security-Policy \(CSP\) blocks .*rivulet-sw\.js: allow it in worker-src\.$/,
  );
});

test("the registration is not looked up while the page's other script registers", async (t) => {
  const container = new FakeContainer();
  const lookUp = t.mock.method(container, "getRegistration");
  const early = deferred();
  void queueRegistration(container as never, () => early.promise);
  linkedPage(t, { controlled: false, container });
  await settled();
  assert.equal(lookUp.mock.callCount(), 0);
  container.registration = Object.assign(new FakeRegistration(), { active: container.worker });
  early.resolve();
  await waitFor(() => container.types.includes("claim"));
  assert.deepEqual(container.registered, []);
});

test("the page's other script waits for this registration, and gets its turn after a failure", async (t) => {
  const container = new FakeContainer();
  const loaded = deferred();
  container.register = () => loaded.promise.then(() => Promise.reject(new TypeError("404")));
  linkedPage(t, { controlled: false, container });
  const early = t.mock.fn(async () => undefined);
  void queueRegistration(container as never, early);
  await settled();
  assert.equal(early.mock.callCount(), 0);
  loaded.resolve();
  await waitFor(() => early.mock.callCount() === 1);
});

for (const script of ["this", "the early"])
  test(`a Service Worker of ${script} script that fails to install is not waited for, and the console says what its CSP must allow`, async (t) => {
    const container = Object.assign(new FakeContainer(), { ready: new Promise<never>(() => undefined) });
    const installing = Object.assign(new EventTarget(), { scriptURL: WORKER_URL, state: "installing" });
    const registration = Object.assign(new FakeRegistration(), { installing });
    if (script === "this") container.register = async () => registration;
    else container.registration = registration;
    const { workerClient, complaints } = linkedPage(t, { controlled: false, container });
    setTimeout(() => {
      installing.state = "redundant";
      installing.dispatchEvent(new Event("statechange"));
    }, 10);
    assert.equal(await workerClient.serves(READY), false);
    assert.match(
      complaints.join(),
      /its script's Content-Security-Policy header .*: add 'self' to connect-src\.$/,
    );
  });

test("where storage is forbidden there is no Service Worker either, and no second warning", async (t) => {
  const container = new FakeContainer();
  container.getRegistration = () =>
    Promise.reject(new DOMException("Storage is restricted.", "SecurityError"));
  const { workerClient, complaints } = linkedPage(t, { controlled: false, container });
  assert.equal(await workerClient.serves(READY), false);
  assert.deepEqual([container.registered, complaints], [[], []]);
});

for (const state of ["installing", "installed"])
  test(`a site's Service Worker that is ${state} behind Rivulet's is told to skip waiting, and gets no other message`, async (t) => {
    const container = new FakeContainer();
    const messages: unknown[] = [];
    const registration = Object.assign(new FakeRegistration(), { active: container.worker });
    const postMessage = (message: unknown) => {
      messages.push(message);
      Object.assign(registration, { installing: null, waiting: null, active: own });
    };
    const own = Object.assign(new EventTarget(), { scriptURL: OWN, state, postMessage });
    container.registration = registration;
    if (state === "installed") registration.waiting = own;
    const { workerClient, complaints } = linkedPage(t, { container });
    if (state === "installing") {
      await settled();
      registration.installing = own;
      registration.dispatchEvent(new Event("updatefound"));
      own.state = "installed";
      own.dispatchEvent(new Event("statechange"));
    }
    await waitFor(() => messages.length > 0);
    await workerClient.controlled;
    Object.assign(container, { controller: own });
    workerClient.leave();
    assert.deepEqual([messages, workerClient.isControlled], [[{ type: "SKIP_WAITING" }], false]);
    assert.match(complaints.join(), /\/sw\.js stays/);
  });
