/** The line that adds Rivulet to a site's own Service Worker. That must install even if this script is blocked or does not parse. */
export function importLine(url: string): string {
  return `try { importScripts("${url}"); } catch (error) { console.warn(error); }`;
}
