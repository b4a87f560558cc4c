import type { TestContext } from "node:test";
import { replaceFor } from "../client/replace-for.ts";

/** PBKDF2 makes one iteration in this test. test/released holds the real number. */
export function useQuickPasswords(t: TestContext): void {
  const derive = crypto.subtle.deriveBits.bind(crypto.subtle);
  replaceFor(t, crypto.subtle, {
    deriveBits: (algorithm: Pbkdf2Params, key: CryptoKey, bits: number) =>
      derive(algorithm.name === "PBKDF2" ? { ...algorithm, iterations: 1 } : algorithm, key, bits),
  });
}
