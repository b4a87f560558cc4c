/** The longest time in which a page with Rivulet is "as fast" as one without. A cold Service Worker alone takes up to 25 ms. */
export function asFastMs(plainMs: number): number {
  return Math.max(1.1 * plainMs, plainMs + 30);
}
