import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "@rivulet/sdk/protocol";
import { addressAllowances, FetchAllowance } from "#signaling/admission/rate-limits.ts";
import { DEFAULTS } from "#signaling/config/assemble.ts";
import { StunResponder } from "#signaling/services/stun/responder.ts";
import { GroupStage } from "../../../support/signaling/group-stage.ts";
import { bindingRequest } from "../../../support/signaling/stun-client.ts";

const [OFFICE, HOME] = ["203.0.113.1", "198.51.100.1"];
const { scaleOf } = new GroupStage({ hq: { networks: [OFFICE], maxViewersPerAddress: 1000 } }).core;

/** How often the office and another address may do this in one moment. */
function bursts(attempt: (address: string) => boolean): number[] {
  return [OFFICE, HOME].map((address) => {
    let count = 0;
    while (attempt(address)) count++;
    return count;
  });
}

test("an address of a named group has each limit in proportion to its viewers, and no other address has", () => {
  const addresses = addressAllowances(DEFAULTS, scaleOf);
  assert.deepEqual(
    bursts((address) => addresses.enter(address, 0) === undefined),
    [1000, 250],
  );
  assert.deepEqual(
    bursts((address) => addresses.message(address, 0)),
    [80_000, 20_000],
  );
  const fetches = new FetchAllowance({ perSecond: 5, burst: 200 }, scaleOf);
  assert.deepEqual(
    bursts((address) => fetches.take(address, 1, 0)),
    [800, 200],
  );
  const stun = new StunResponder({ stunRate: 20_000, stunAddressRate: 200 }, seededRandom(1), scaleOf);
  const request = bindingRequest();
  assert.deepEqual(
    bursts((address) => stun.respond(request, { address, port: 5000 }, 0).result === "success"),
    [1600, 400],
  );
});
