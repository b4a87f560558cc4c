import { minute } from "../../../base/time.ts";
import { type NatKind, parseNatKind } from "../../../protocol/signaling/nat.ts";

/** The kind of NAT that the visitor's last page found. Undefined: there is none, and `write` removes it. */
export interface NatStorage {
  read(): NatKind | undefined;
  write(kind: NatKind | undefined): void;
}

const KEY = "rivulet: nat";
/** Devices change networks. */
const LIFETIME_MS = 10 * minute;

/** Kept in `localStorage`. Where that is forbidden, each page starts without a kind. */
export const storedNat: NatStorage = {
  read() {
    try {
      const [kind, at] = localStorage.getItem(KEY)?.split(" ") ?? [];
      return Math.abs(Date.now() - Number(at)) < LIFETIME_MS ? parseNatKind(kind) : undefined;
    } catch {
      return undefined;
    }
  },
  write(kind) {
    try {
      if (kind) localStorage.setItem(KEY, `${kind} ${Date.now()}`);
      else localStorage.removeItem(KEY);
    } catch {
      // It holds for this page only.
    }
  },
};
