/** What the next page needs of the site's policy, as strings. Undefined: there is none, and `write` removes it. */
export interface PolicyStorage {
  read(entry: PolicyEntry): string | undefined;
  write(entry: PolicyEntry, value: string | undefined): void;
}

/** The last policy, and the visitor's lot for `sharePercent`. */
export const POLICY_ENTRIES = ["site policy", "rollout lot"] as const;
export type PolicyEntry = (typeof POLICY_ENTRIES)[number];

/** Kept in `localStorage`. Where that is forbidden, each page draws its own lot, and waits for the server's policy. */
export const storedPolicy: PolicyStorage = {
  read(entry) {
    try {
      return localStorage.getItem(`rivulet: ${entry}`) ?? undefined;
    } catch {
      return undefined;
    }
  },
  write(entry, value) {
    try {
      if (value === undefined) localStorage.removeItem(`rivulet: ${entry}`);
      else localStorage.setItem(`rivulet: ${entry}`, value);
    } catch {
      // It holds for this page only.
    }
  },
};
