import { TOKEN } from "../client/media/canonical-names.ts";
import { hasSaid, say } from "../platform/console.ts";

const CAUSE = "own-tokens";

/** Tells the site's owner how to ignore the token in a segment's canonical URL. Returns the token's name, once. */
export function suggestRules(segment: string): string | undefined {
  const [, before, name] = TOKEN.exec(segment) ?? [];
  if (hasSaid(CAUSE)) return undefined;
  const rule = before === "/" ? `--manifest-ignore-path "/${name}=[^/]*"` : `--manifest-ignore-query ${name}`;
  say(
    CAUSE,
    `If "${name}" in this stream's URLs differs between viewers, they cannot find each other. Then start the signaling server with ${rule}.`,
    "info",
  );
  return name;
}
