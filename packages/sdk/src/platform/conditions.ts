import { isTv } from "./device.ts";

/** How far a page's sharing is limited. `no-peers` forbids uploads too. */
export type SharingLimit = "none" | "no-uploads" | "no-peers";

/** The site's policy for each condition of the visitor's device. */
export interface ConditionPolicy {
  readonly globalPrivacyControl: "no-peers" | "relay" | "ignore";
  readonly saveData: "no-uploads" | "no-peers" | "ignore";
  readonly metered: "no-uploads" | "no-peers" | "ignore";
  readonly battery: "no-uploads-hidden" | "no-uploads" | "ignore";
}

/** What this visitor and this device allow. */
export interface Conditions {
  /** The current limit. */
  readonly sharingLimit: SharingLimit;
  /** The conditions that cause the sharing limit. */
  readonly because: readonly (keyof ConditionPolicy)[];
  /** Peers may be reached through TURN servers only. Does not change while the page is open. */
  readonly relayOnly: boolean;
  /** Calls the listener with the new sharing limit whenever it changes. Returns a function that removes the listener. */
  onChange(listener: (sharingLimit: SharingLimit) => void): () => void;
}

const STRICTEST_FIRST = ["no-peers", "no-uploads"] as const;

export const DEFAULT_PRIVACY_POLICY = "no-peers";
export const DEFAULT_DATA_POLICY = "no-uploads";
export const DEFAULT_BATTERY_POLICY = "no-uploads-hidden";

export function strictest(limits: object): SharingLimit {
  return STRICTEST_FIRST.find((one) => Object.values(limits).includes(one)) ?? "none";
}

/**
 * Reads the conditions from the browser. Firefox and Safari report neither the connection nor the battery. Except for a
 * phone's connection, what is not reported forbids nothing: a hidden page alone is no reason to stop uploads.
 */
export function browserConditions(
  {
    globalPrivacyControl = DEFAULT_PRIVACY_POLICY,
    saveData = DEFAULT_DATA_POLICY,
    metered = DEFAULT_DATA_POLICY,
    battery: batteryPolicy = DEFAULT_BATTERY_POLICY,
  }: Partial<ConditionPolicy>,
  navigator = globalThis.navigator as NavigatorLike | undefined,
  document: DocumentLike | undefined = globalThis.document,
): Conditions {
  const connection = navigator?.connection;
  let battery: BatteryLike | undefined;
  /** Each condition's policy while it holds. */
  const limits = (): Record<keyof ConditionPolicy, unknown> => {
    const onBattery = battery?.charging === false && batteryPolicy;
    return {
      globalPrivacyControl: navigator?.globalPrivacyControl === true && globalPrivacyControl,
      saveData: connection?.saveData && saveData,
      metered: isMetered(navigator ?? {}) && metered,
      battery: onBattery === "no-uploads-hidden" ? document?.hidden && "no-uploads" : onBattery,
    };
  };
  const sharingLimit = () => strictest(limits());

  const listeners = new Set<() => void>();
  const notify = () => {
    for (const listener of listeners) listener();
  };
  navigator?.getBattery?.().then(
    (found) => {
      battery = found;
      found.addEventListener?.("chargingchange", notify);
      notify();
    },
    // The page's Permissions Policy may forbid it.
    () => undefined,
  );
  return {
    get sharingLimit() {
      return sharingLimit();
    },
    get because() {
      const active = Object.entries(limits()).filter(([, limit]) =>
        STRICTEST_FIRST.some((one) => one === limit),
      );
      return active.map(([condition]) => condition as keyof ConditionPolicy);
    },
    relayOnly: limits().globalPrivacyControl === "relay",
    onChange(listener) {
      let last = sharingLimit();
      const check = () => {
        const now = sharingLimit();
        if (now === last) return;
        last = now;
        listener(now);
      };
      listeners.add(check);
      connection?.addEventListener?.("change", check);
      document?.addEventListener?.("visibilitychange", check);
      return () => {
        listeners.delete(check);
        connection?.removeEventListener?.("change", check);
        document?.removeEventListener?.("visibilitychange", check);
      };
    },
  };
}

/** Whether data may cost the visitor money. A phone is taken to be on a mobile network unless it reports otherwise. */
export function isMetered({ connection, userAgent = "", maxTouchPoints = 0 }: NavigatorLike): boolean {
  const { metered, type } = connection ?? {};
  if (metered || type === "cellular") return true;
  // An iPad, and an iPhone that requests the desktop site, pose as a Mac, but have a touchscreen.
  // An Android TV says `Mobile` too, and has none. A phone may run an app that has TV in its name.
  const isMobile =
    maxTouchPoints > 1
      ? /Mobi|Android|Macintosh/.test(userAgent)
      : /Mobi|Android/.test(userAgent) && !isTv({ userAgent });
  return isMobile && metered !== false && type !== "wifi" && type !== "ethernet";
}

/** The parts of the browser that are read. Every member may be missing: browsers differ. */
export interface NavigatorLike {
  readonly connection?: ConnectionLike | undefined;
  /** Global Privacy Control (W3C): true when the visitor objects to their data being shared. */
  readonly globalPrivacyControl?: boolean | undefined;
  readonly userAgent?: string;
  readonly maxTouchPoints?: number;
  getBattery?(): Promise<BatteryLike>;
}

export interface DocumentLike extends Partial<EventTarget> {
  readonly hidden?: boolean;
}

/** Of the Network Information API; `metered` comes from its successor. */
interface ConnectionLike extends Partial<EventTarget> {
  readonly saveData?: boolean | undefined;
  readonly type?: string | undefined;
  readonly metered?: boolean | undefined;
}

interface BatteryLike extends Partial<EventTarget> {
  readonly charging?: boolean;
}
