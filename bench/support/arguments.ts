/** Runs a bench's argument parser. `--help` and invalid arguments print the usage and exit. */
export function readArguments<Options>(read: () => Options, usage: string): Options {
  if (process.argv.includes("--help")) {
    console.log(usage);
    return process.exit(0);
  }
  try {
    return read();
  } catch (error) {
    console.error(`${error instanceof Error ? error.message : error}\n${usage}`);
    return process.exit(2);
  }
}

export function positiveInteger(text: string): number {
  const number = Number(text);
  if (!Number.isInteger(number) || number < 1) throw new Error(`"${text}" is not a positive integer.`);
  return number;
}

export function positiveIntegers(text: string): number[] {
  return text.split(",").map(positiveInteger);
}

export function oneOf<Name extends string>(text: string, names: readonly Name[]): Name {
  const found = names.find((name) => name === text);
  if (found === undefined) throw new Error(`"${text}" is not one of ${names.join(", ")}.`);
  return found;
}

/** The names in a comma-separated list, in the order of `names`; all of them without a list. */
export function someOf<Name extends string>(
  text: string | undefined,
  names: readonly Name[],
): readonly Name[] {
  const listed = text?.split(",").map((name) => oneOf(name, names));
  return listed ? names.filter((name) => listed.includes(name)) : names;
}
