import assert from "node:assert/strict";
import { test } from "node:test";
import type { ServiceStatus } from "#signaling/monitoring/status.ts";
import { serviceView } from "#signaling/services/status/page/views/service.ts";
import { textOf } from "#test/support/signaling/view-text.ts";

test("the service's card tells only of downloads, savings and problems that there were", () => {
  const shown = (status: Partial<ServiceStatus>): string =>
    textOf(serviceView({ fetchedBytes: 0, savedBytes: 0, problems: [], ...status }));
  assert.equal(shown({}), "");
  assert.match(shown({ fetchedBytes: 5 }), /downloaded 5\sB from origins to hash segments\.$/);
  assert.match(shown({ fetchedBytes: 5, savedBytes: 9 }), /at least 9\sB/);
  assert.match(shown({ problems: [{ message: "Gone", count: 1 }] }), /^Manifest serviceNot shared.*Gone/);
});
