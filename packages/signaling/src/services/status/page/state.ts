import type { Selection, StatusBody } from "../../../monitoring/status.ts";
import type { Result } from "./request.ts";

export type State =
  | { readonly type: "loading" }
  | { readonly type: "no-token-set" }
  | { readonly type: "sign-in"; readonly complaint?: string }
  | { readonly type: "failed"; readonly why: string }
  /** `failure`: why the status is not current. */
  | { readonly type: "status"; readonly status: StatusBody; readonly failure?: string };

/** What the operator can do. */
export interface Actions {
  select(selection: Selection): void;
  /** Undefined signs out. */
  signIn(token: string | undefined): void;
  togglePause(): void;
}

export function stateAfter(state: State, result: Result, hadToken: boolean): State {
  const failed = (why: string): State =>
    state.type === "status" ? { ...state, failure: why } : { type: "failed", why };
  switch (result.type) {
    case "status":
      return result;
    case "no-token-set":
      return { type: "no-token-set" };
    case "unauthorized":
      return hadToken
        ? { type: "sign-in", complaint: "The server rejected this token." }
        : { type: "sign-in" };
    case "too-many-wrong-tokens": {
      const why = "Too many wrong tokens have come from your address.";
      return state.type === "sign-in"
        ? { ...state, complaint: `${why} Try again in 10 seconds.` }
        : failed(why);
    }
    case "failed":
      return failed(result.why);
    default:
      return result satisfies never;
  }
}
