import assert from "node:assert/strict";
import { test } from "node:test";
import { Admission, type AdmissionOptions } from "#signaling/admission/admission.ts";
import { EVERYTHING } from "#signaling/admission/permissions.ts";

const OPTIONS: AdmissionOptions = {
  allowOrigins: [],
  trustProxy: [],
  regionHeader: undefined,
  maxConnections: 100,
  maxConnectionsPerAddress: 100,
  maxConnectionsPerToken: 100,
  addressConnectRate: 1,
  addressConnectBurst: 100,
  addressMessageRate: 1,
  addressMessageBurst: 2,
};
const NOW = 0;
const arrival = (change: { origin?: string; address?: string } = {}) => ({
  origin: undefined,
  address: "192.0.2.1",
  group: "192.0.0.0/16",
  ...change,
});

test("without an allow-list any origin comes in, and so does none", () => {
  const admission = new Admission(OPTIONS);
  assert.equal(admission.refusal(arrival(), "rivulet", NOW), undefined);
  assert.equal(admission.refusal(arrival({ origin: "https://anywhere.example" }), "rivulet", NOW), undefined);
});

test("with an allow-list only pages of its origins come in: no other, and no look-alike", () => {
  const admission = new Admission({ ...OPTIONS, allowOrigins: ["https://www.example"] });
  assert.equal(admission.refusal(arrival({ origin: "https://www.example" }), "rivulet", NOW), undefined);
  for (const origin of [
    "https://www.example.evil",
    "http://www.example",
    "https://WWW.example",
    "null",
    "",
  ]) {
    const refusal = admission.refusal(arrival({ origin }), "rivulet", NOW);
    assert.deepEqual(refusal, { status: 403, code: "origin-not-allowed" }, origin);
  }
});

test("a server with all its connections, or all that an address may have, says so", () => {
  const admission = new Admission({ ...OPTIONS, maxConnections: 2, maxConnectionsPerAddress: 1 });
  admission.enter("192.0.2.1", NOW);
  assert.deepEqual(admission.refusal(arrival(), "rivulet", NOW), {
    status: 429,
    code: "too-many-connections-from-address",
  });
  admission.enter("192.0.2.2", NOW);
  assert.deepEqual(admission.refusal(arrival({ address: "192.0.2.3" }), "rivulet", NOW), {
    status: 503,
    code: "too-many-connections",
  });
  admission.exit("192.0.2.1", NOW);
  assert.equal(admission.refusal(arrival(), "rivulet", NOW), undefined);
  assert.equal(admission.connections, 1);
});

test("an address that connects too fast is refused, and accepted again at its rate", () => {
  const admission = new Admission({ ...OPTIONS, addressConnectRate: 1, addressConnectBurst: 2 });
  for (let n = 0; n < 2; n++) {
    admission.enter("192.0.2.1", NOW);
    admission.exit("192.0.2.1", NOW);
  }
  assert.deepEqual(admission.refusal(arrival(), "rivulet", NOW), {
    status: 429,
    code: "connecting-too-fast",
  });
  assert.equal(admission.refusal(arrival({ address: "192.0.2.2" }), "rivulet", NOW), undefined);
  assert.equal(admission.refusal(arrival(), "rivulet", NOW + 1000), undefined);
});

test("the connections of one address share its messages, and nobody else's", () => {
  const admission = new Admission(OPTIONS);
  admission.enter("192.0.2.1", NOW);
  admission.enter("192.0.2.1", NOW);
  admission.enter("192.0.2.2", NOW);
  const message = (address: string) =>
    admission.message({ address, group: "", site: "", permissions: EVERYTHING }, NOW);
  assert.deepEqual(
    [1, 2, 3].map(() => message("192.0.2.1")),
    [true, true, false],
  );
  assert.equal(message("192.0.2.2"), true);
});

test("a stopping server lets nobody in", () => {
  const admission = new Admission(OPTIONS);
  admission.isDraining = true;
  assert.deepEqual(admission.refusal(arrival(), "rivulet", NOW), { status: 503, code: "draining" });
});

test("a forwarded address counts only from a proxy that the operator trusts", () => {
  const headers = { "x-forwarded-for": "203.0.113.9, 198.51.100.4" };
  assert.equal(new Admission(OPTIONS).arrivalOf("192.0.2.1", headers).address, "192.0.2.1");
  const trusting = new Admission({ ...OPTIONS, trustProxy: ["192.0.2.0/24"] });
  assert.equal(trusting.arrivalOf("192.0.2.1", headers).address, "198.51.100.4");
  assert.equal(trusting.arrivalOf("192.0.3.1", headers).address, "192.0.3.1");
  assert.equal(trusting.arrivalOf(undefined, {}).address, "");
});

test("callers are grouped by network, or by a trusted proxy's region header when it is a name", () => {
  const admission = new Admission({ ...OPTIONS, trustProxy: ["loopback"], regionHeader: "X-Region" });
  const group = (remote: string, region?: string) =>
    admission.arrivalOf(remote, { "x-forwarded-for": "198.51.100.4", ...(region && { "x-region": region }) })
      .group;
  assert.equal(group("127.0.0.1", " eu-west "), "eu-west");
  assert.equal(group("192.0.2.1", "eu-west"), "192.0.0.0/16");
  for (const useless of [undefined, "  ", "x".repeat(65)]) {
    assert.equal(group("127.0.0.1", useless), "198.51.0.0/16", useless);
  }
  assert.equal(group("127.0.0.1", "x".repeat(64)), "x".repeat(64));
});
