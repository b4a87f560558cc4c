import { RivuletError } from "../../base/errors.ts";
import { checkNames } from "../../platform/option-rules.ts";

/** @throws RivuletError `bad-option`. */
export function demand(holds: unknown, otherwise: string): asserts holds {
  if (!holds) throw new RivuletError("bad-option", otherwise);
}

/** @throws RivuletError `bad-option` for anything but an object with known names. */
export function demandOptions(given: unknown, names: readonly string[]): void {
  demand(
    typeof given === "object" && given !== null,
    `Pass the options as an object: { ${names.join(", ")} }.`,
  );
  checkNames(given, names);
}
