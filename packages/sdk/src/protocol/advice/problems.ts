import { type ErrorCode, RivuletError } from "../../base/errors.ts";
import type { Advice, CauseName } from "./causes.ts";

/** An error of the event `problem`. One from another tab has lost its advice. */
export type Problem = RivuletError & { readonly advice?: Advice };

export function asProblem(code: ErrorCode, advice: Advice, cause?: unknown): Problem {
  return Object.assign(new RivuletError(code, `${advice.why} ${advice.fix}`.trim(), { cause }), { advice });
}

/** Undefined for a problem with which a page still shares, such as a full disk. */
export function adviceOfProblem({ advice, code, message }: Problem): Advice | undefined {
  const cause = causeOf(code);
  return advice ?? (cause && { cause, why: message, fix: "" });
}

function causeOf(code: ErrorCode): CauseName | undefined {
  if (code === "peers-unreachable") return code;
  if (code === "signaling-refused" || code === "guard-unavailable") return "websocket-refused";
  return /manifest|segments/.test(code) ? "no-hashes" : undefined;
}
