/**
 * `rivulet-sw.js` of a site that has removed Rivulet. It replaces the Service Worker of any release, so the names of the
 * lock and the database are the released ones.
 */
export const RETIRING_WORKER: string = `// This site no longer uses Rivulet. This script removes it from the browsers of returning visitors.
(() => {
  // False where the site's own Service Worker imports this script.
  const isStandalone = /\\/rivulet-sw[^/]*$/.test(self.location.pathname);
  const install = async () => {
    // Activation would interrupt a download.
    await self.navigator.locks?.request("rivulet-downloads", () => {}).catch(() => undefined);
    if (isStandalone) self.skipWaiting();
  };
  const activate = async () => {
    await new Promise((resolve) => {
      const request = self.indexedDB.deleteDatabase("rivulet");
      request.onsuccess = request.onerror = request.onblocked = resolve;
      // The site's requests wait for activation, and a queued deletion fires no event.
      self.setTimeout(resolve, 1000);
    }).catch(() => undefined);
    if (!isStandalone) return;
    // A cached page that still has the script tag waits for a controller.
    await self.clients.claim();
    self.registration.unregister();
  };
  self.addEventListener("install", (event) => event.waitUntil(install()));
  self.addEventListener("activate", (event) => event.waitUntil(activate()));
})();
`;
