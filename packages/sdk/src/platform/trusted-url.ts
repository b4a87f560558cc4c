let policy: TrustedTypePolicy | undefined;
let isRefused = false;

/**
 * The URL of a worker's script, in the form that pages with Trusted Types require. It stays a string where
 * `trusted-types` does not allow the policy `rivulet`, or another script has created it already: the page's default
 * policy may accept that. `name`: for a script that runs before the one which needs `rivulet`.
 */
export function trustedUrl(url: string | URL, name = "rivulet"): string {
  const { trustedTypes } = globalThis as { readonly trustedTypes?: TrustedTypes };
  const text = String(url);
  try {
    if (!isRefused) policy ??= trustedTypes?.createPolicy(name, { createScriptURL: (same) => same });
  } catch {
    isRefused = true;
  }
  return policy?.createScriptURL(text) ?? text;
}

/** TypeScript's own declarations lack Trusted Types. */
interface TrustedTypes {
  createPolicy(name: string, rules: TrustedTypePolicy): TrustedTypePolicy;
}

interface TrustedTypePolicy {
  createScriptURL(url: string): string;
}
