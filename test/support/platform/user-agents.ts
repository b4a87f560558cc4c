import type { TestContext } from "node:test";

const WEBKIT = "AppleWebKit/537.36 (KHTML, like Gecko)";

/** User agents of TVs, sticks and boxes. */
export const TVS = {
  samsung: `Mozilla/5.0 (SMART-TV; LINUX; Tizen 6.5) ${WEBKIT} 85.0.4183.93/6.5 TV Safari/537.36`,
  lg: `Mozilla/5.0 (Web0S; Linux/SmartTV) ${WEBKIT} Chrome/87.0.4280.88 Safari/537.36 WebAppManager`,
  hisense: `Mozilla/5.0 (X11; Linux aarch64) ${WEBKIT} Chrome/94.0.4606.81 Safari/537.36 VIDAA/7.0(Hisense;SmartTV;55A6K)`,
  philips: "Opera/9.80 (Linux armv7l; HbbTV/1.2.1 (; Philips; 40HFL5010T12; ; PHILIPSTV;)) Presto/2.12.407",
  sony: `Mozilla/5.0 (Linux; Android 10; BRAVIA 4K VH2 Build/QTG3.200305.006.S292; wv) ${WEBKIT} Version/4.0 Chrome/122.0.6261.119 Mobile Safari/537.36`,
  fireTv: `Mozilla/5.0 (Linux; Android 9; AFTMM Build/PS7233) ${WEBKIT} Chrome/99.0.4844.88 Mobile Safari/537.36`,
  chromecast: `Mozilla/5.0 (Linux; Android 9.0; Build/PTM3.190725.169) ${WEBKIT} Chrome/81.0.4044.54 Safari/537.36 CrKey/1.47.216070`,
};

/** Replaces the global `navigator` until the test ends. */
export function useNavigator(t: TestContext, value: object): void {
  const before = Object.getOwnPropertyDescriptor(globalThis, "navigator");
  Object.defineProperty(globalThis, "navigator", { configurable: true, value });
  t.after(() => {
    if (before) Object.defineProperty(globalThis, "navigator", before);
    else Reflect.deleteProperty(globalThis, "navigator");
  });
}
