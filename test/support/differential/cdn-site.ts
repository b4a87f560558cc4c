import { KIB, MIB } from "#sdk/base/bytes.ts";
import { seededRandom } from "#sdk/base/random.ts";
import { changedVersion, content, type GeneratedFile } from "./generated-site.ts";

const CORS = ["allow-origin", "allow-origin", "allow-origin", "exposed", "exposed", "none"] as const;

/** The same site with its files on a CDN host. */
export function onCdn(files: readonly GeneratedFile[], seed: number): GeneratedFile[] {
  const random = seededRandom(seed);
  return files.map((file) => ({ ...file, cors: CORS[random.below(CORS.length)] ?? "none" }));
}

type Traits = Partial<Pick<GeneratedFile, "cors" | "trouble" | "isCompressed">> & {
  readonly init?: Omit<GeneratedFile["request"], "url">;
};

const WITH_COOKIES = { credentials: "include" } as const;

/** Each differs in one respect from a file that peers can send. The first two are such files. */
const CASES: Readonly<Record<string, Traits>> = {
  shared: {},
  "shared-with-exposed-headers": { cors: "exposed" },
  "no-cors-header": { cors: "none" },
  "opaque-request": { cors: "none", init: { mode: "no-cors" } },
  redirect: { trouble: "redirect" },
  "version-by-cookie": { cors: "credentials", trouble: "by-cookie", init: WITH_COOKIES },
  "cookies-not-allowed": { init: WITH_COOKIES },
  forbidden: { trouble: 403 },
  edited: { trouble: "edited" },
  longer: { trouble: "longer" },
  shorter: { trouble: "shorter" },
  "longer-with-exposed-headers": { trouble: "longer", cors: "exposed" },
  "longer-and-compressed": { trouble: "longer", isCompressed: true },
};

/** The early script leaves smaller files alone. */
const CASE_BYTES = 1.25 * MIB;

/** A site whose CDN host goes wrong in another way for each file, and whose earlier visitors have them all. */
export function cdnCases(): GeneratedFile[] {
  const random = seededRandom(1);
  return Object.entries(CASES).map(([name, { init, trouble = "none", ...traits }]) => {
    const path = `/files/${name}.wasm`;
    const bytes = content(random, CASE_BYTES, false);
    const changed = trouble === "shorter" ? bytes.slice(0, -KIB) : changedVersion(bytes, trouble, random);
    return {
      ...{ path, bytes, trouble, changed },
      ...{ mediaType: "application/wasm", cacheControl: "max-age=3600", request: { url: path, ...init } },
      ...({
        cors: "allow-origin",
        ranges: "all",
        isCompressed: false,
        hasLength: true,
        isHeld: true,
      } as const),
      ...traits,
    };
  });
}

export const isShared = ({ path }: GeneratedFile) => path.startsWith("/files/shared");
