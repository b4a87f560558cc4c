import { pageShared } from "#sdk/platform/page-shared.ts";

/** A page says each cause once. After this call, the console is as that of a new page. */
export function forgetSaid(): void {
  pageShared("said", new Set()).clear();
}
