import { formatBytes } from "../panel/format.ts";
import { STEP_MS } from "./messages.ts";
import type { Direction, Restriction } from "./restrictions.ts";
import type { Outcome } from "./run.ts";

export interface Verdict {
  /** `off`: it works, but Rivulet's defaults forbid it here. `unknown`: the test says nothing about the device. */
  readonly answer: "testing" | "yes" | "off" | "no" | "unknown";
  readonly reason: string;
  readonly advice?: string;
}

export const HEADLINES: Readonly<Record<Verdict["answer"], string>> = {
  testing: "Testing…",
  yes: "Yes",
  off: "Yes, but off by default",
  no: "No",
  unknown: "Not tested",
};

export function verdictOf(
  direction: Direction,
  outcome: Outcome,
  restrictions: readonly Restriction[],
): Verdict {
  const limit = `${STEP_MS / 1000}\u00a0s`;
  switch (outcome.kind) {
    case "verified":
      return working(direction, outcome.bytes, restrictions);
    case "no-webrtc":
      return {
        answer: "no",
        reason: "This browser has no WebRTC data channels, or they are turned off.",
        advice:
          direction === "download"
            ? "Its viewers load everything from your origin. Check for Lockdown Mode, or an extension that blocks WebRTC."
            : "Turn WebRTC on, or try another browser on this device.",
      };
    case "no-connection":
      return {
        answer: "no",
        reason: `The browser has WebRTC, but no connection to the test peer opened within ${limit}.`,
        advice:
          "The network may be the cause. Join the demo server's network, turn off any VPN, and allow UDP in the server's firewall.",
      };
    case "stalled":
      return {
        answer: "no",
        reason: `The peers connected, but the file did not arrive within ${limit}.`,
        advice: "Keep this page in front, move to a better connection, and test again.",
      };
    case "corrupt":
      return {
        answer: "no",
        reason: "The peers connected, but the data arrived damaged and was rejected.",
        advice:
          "Turn off browser extensions and test again. If it happens again, report it with the browser's name below.",
      };
    case "insecure":
      return {
        answer: "unknown",
        reason: "Rivulet needs HTTPS, and this page came over plain HTTP.",
        advice:
          "Start the demo with --host and open the https address that it prints, or use an HTTPS proxy.",
      };
    case "no-server":
      return {
        answer: "unknown",
        reason: "The WebSocket to the demo server did not open, or it broke.",
        advice:
          "Check that the demo still runs, that this device trusts its certificate, and that any proxy forwards WebSockets and the Host header.",
      };
    case "refused":
      return {
        answer: "unknown",
        reason: "The demo server could not start its test peer.",
        advice: outcome.why,
      };
    case "no-engine":
      return {
        answer: "unknown",
        reason: `Rivulet did not start. ${outcome.why}`,
        advice:
          "Test again. If it fails again, this browser probably cannot run Rivulet, and needs an update.",
      };
    default:
      return outcome satisfies never;
  }
}

function working(direction: Direction, bytes: number, restrictions: readonly Restriction[]): Verdict {
  const [receiver, sender] =
    direction === "download" ? ["This browser", "the test peer"] : ["The test peer", "this browser"];
  const reason = `${receiver} received ${formatBytes(bytes)} from ${sender} over WebRTC, and the hashes matched.`;
  if (restrictions.length === 0) return { answer: "yes", reason };
  const causes = restrictions.map(({ cause }) => cause).join(", and ");
  const options = restrictions.map(({ option }) => `${option}:\u00a0"ignore"`).join(" and ");
  const needsConsent = restrictions.some(({ option }) => option === "globalPrivacyControl");
  const condition = needsConsent ? ", but only if you ask for consent yourself" : "";
  return {
    answer: "off",
    reason,
    advice: `On your site it would not ${direction}, because ${causes}. To change that, set ${options}${condition}.`,
  };
}
