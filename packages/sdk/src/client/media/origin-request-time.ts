const SENT_AT = Symbol.for("rivulet sent at");

/** Marks the origin's own response to a player's request, whose times are real from then on. */
export function withSentAt(response: Response, at: number): Response {
  return Object.defineProperty(response, SENT_AT, { value: at });
}

/** When the request left for the origin, ms by `performance.now()`. Undefined for a response of the engine or the store. */
export function sentAtOf(response: Response): number | undefined {
  return Reflect.get(response, SENT_AT);
}
