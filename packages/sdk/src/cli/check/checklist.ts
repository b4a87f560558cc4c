import { RivuletError } from "../../base/errors.ts";
import type { Advice } from "../../protocol/advice/causes.ts";

/** In the order of the output. Programs rely on these names. */
export const CHECK_IDS = [
  "page",
  "https",
  "tag",
  "scripts",
  "service-worker",
  "manifest",
  "staleness",
  "caching",
  "ranges",
  "compression",
  "playlist",
  "segment-hashes",
  "cors",
  "csp",
  "websocket",
  "origin",
  "token",
  "policy",
  "stun",
  "turn",
  "transfer",
  "relay",
  "savings",
] as const;

export type CheckId = (typeof CHECK_IDS)[number];

/** `failed`: a part of Rivulet does not work for visitors. `warning`: it saves less than it could, or may break. */
export type Status = "ok" | "warning" | "failed" | "skipped";

export interface Finding {
  readonly status: Status;
  /** Sentences, which may quote the site. */
  readonly message: string;
  readonly fix?: string | undefined;
  /** Failures with the same cause are one mistake, and only the first is reported. */
  readonly cause?: string | undefined;
  /** The failed check because of which this one was skipped. */
  readonly blockedBy?: CheckId | undefined;
}

export interface Result extends Finding {
  readonly id: CheckId;
}

export type Findings = Partial<Record<CheckId, Finding>>;

/** A finding, and what later checks build on. */
export type Found<Value> = Finding & { readonly value: Value };

export const ok = (message: string): Finding => ({ status: "ok", message });
export const skipped = (message: string): Finding => ({ status: "skipped", message });
export const warning = (message: string, fix?: string): Finding => ({ status: "warning", message, fix });

export function failed(message: string, fix?: string, cause?: string): Finding {
  return { status: "failed", message, fix, cause };
}

/** A failure in the words that a page has for it. */
export function advised({ why, fix }: Advice, cause?: string): Finding {
  return failed(why, fix, cause);
}

/** Ends a check with a finding. The checks that need its value are skipped. */
export class Stop extends Error {
  readonly finding: Finding;

  constructor(finding: Finding) {
    super(finding.message);
    this.finding = finding;
  }
}

export function stop(finding: Finding): never {
  throw new Stop(finding);
}

/** Ends a check as failed. */
export function fail(message: string, fix?: string, cause?: string): never {
  stop(failed(message, fix, cause));
}

/** All failures as one finding, or else all warnings, or else `otherwise`. */
export function worstOf(findings: readonly (Finding | undefined | false)[], otherwise: Finding): Finding {
  for (const status of ["failed", "warning"] as const) {
    const found = findings.filter((one): one is Finding => Boolean(one && one.status === status));
    const join = (texts: readonly (string | undefined)[]) => [...new Set(texts.filter(Boolean))].join(" ");
    if (found.length === 0) continue;
    return {
      status,
      message: join(found.map(({ message }) => message)),
      fix: join(found.map(({ fix }) => fix)) || undefined,
      cause: found.length === 1 ? found[0]?.cause : undefined,
    };
  }
  return otherwise;
}

/** Undefined in place of a `Stop`. */
export function optional<Value>(step: Promise<Value> | undefined): Promise<Value | undefined> {
  return Promise.resolve(step).catch((error) => void findingOf(error));
}

/** Any other error is a bug, and is thrown again. */
export function findingOf(error: unknown): Finding {
  if (error instanceof Stop) return error.finding;
  if (error instanceof RivuletError) return failed(error.message);
  throw error;
}

/** Runs checks concurrently, each as soon as it has what it needs, and reports them in order. */
export class Checklist {
  readonly #skip: readonly CheckId[];
  readonly #findings = new Map<CheckId, Promise<Finding>>();

  constructor(skip: readonly CheckId[]) {
    this.#skip = skip;
  }

  /** Returns the check's value. If it has none, a check that awaits it is skipped. */
  add<Value>(id: CheckId, run: () => Promise<Finding & { readonly value?: Value }>): Promise<Value> {
    const running = this.#skip.includes(id)
      ? Promise.reject(new Stop(skipped(`Turned off by --skip ${id}.`)))
      : run();
    const finding = running.catch(findingOf);
    const value = running.then(
      (found) => found.value as Value,
      async () => stop(withoutValue(id, await finding)),
    );
    // A bug surfaces in `results`, when it is this check's turn.
    value.catch(() => undefined);
    this.#findings.set(id, finding);
    return value;
  }

  /** Of the checks that were added so far, and not turned off. Skips the calling check if one has failed. */
  async passed(): Promise<Findings> {
    const findings: Findings = {};
    for (const [id, finding] of [...this.#findings]) {
      if ((await finding).status === "failed") stop(blockedBy(id));
      if (!this.#skip.includes(id)) findings[id] = await finding;
    }
    return findings;
  }

  async *results(): AsyncGenerator<Result> {
    /** The failure that is reported for a cause, and for a check whose own failure is not. */
    const reported = new Map<string, CheckId>();
    for (const id of CHECK_IDS) {
      const finding = await this.#findings.get(id);
      if (!finding) continue;
      const { cause } = finding;
      const earlier = reported.get(cause ?? finding.blockedBy ?? "");
      if (earlier) reported.set(id, earlier);
      else if (cause !== undefined && finding.status === "failed") reported.set(cause, id);
      yield { id, ...(earlier ? blockedBy(earlier) : finding) };
    }
  }
}

function withoutValue(id: CheckId, finding: Finding): Finding {
  if (finding.status === "failed") return blockedBy(id);
  return finding.status === "skipped" ? finding : skipped(`It needs the result of ${id}.`);
}

function blockedBy(id: CheckId): Finding {
  return { status: "skipped", message: `Because ${id} failed.`, blockedBy: id };
}
