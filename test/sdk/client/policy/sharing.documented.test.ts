import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import type { SharingPolicy } from "#sdk/client/policy/sharing.ts";

const PRIVACY = readFileSync(new URL("../../../../docs/privacy.md", import.meta.url), "utf8");

test("the privacy page lists every policy that can restrict sharing", () => {
  const [list = ""] = /^## Sharing restrictions$.*?^## /ms.exec(PRIVACY) ?? [];
  const named = Array.from(list.matchAll(/^\| `([\w-]+)` /gm), ([, name]) => name);
  const all: Readonly<Record<SharingPolicy, true>> = {
    consent: true,
    globalPrivacyControl: true,
    saveData: true,
    metered: true,
    battery: true,
    cpu: true,
    bandwidth: true,
    peers: true,
    upload: true,
    uploadSlots: true,
    maxUploadBytes: true,
    maxUploadRatio: true,
    "site-policy": true,
    "control-group": true,
    "dry-run": true,
    "site-group": true,
  };
  assert.deepEqual(named, Object.keys(all));
  assert.match(PRIVACY, /Do Not Track/);
});
