import { RivuletError } from "../../base/errors.ts";
import { meantName } from "../../base/names.ts";
import { checkOptions } from "../../client/option-checks.ts";
import { ATTRIBUTE_NAMES, attributeName, readScriptTag, readSiteTag } from "../../page/script-attributes.ts";
import { badOption } from "../../platform/option-rules.ts";
import { parseUrl } from "../../platform/urls.ts";

/** As on the command line: `patience-ms`, with its name in `dataset`. */
const NAMES = new Map(ATTRIBUTE_NAMES.map((name) => [attributeName(name).slice("data-".length), name]));

/**
 * The tag's attributes for `--signal`, `--cdn` and `--set NAME=VALUE`, checked by the rules that a page applies.
 * @throws RivuletError `bad-option`.
 */
export function readTagOptions(
  signal: string | undefined,
  settings: readonly string[],
  cdns: readonly string[],
): ReadonlyMap<string, string> {
  const dataset: Record<string, string> = signal === undefined ? {} : { signal };
  for (const setting of settings) {
    const [, written = "", value = ""] = /^(?:data-)?([^=]*)=?(.*)$/s.exec(setting) ?? [];
    const name = NAMES.get(written);
    if (name === undefined) {
      const meant = meantName(written, [...NAMES.keys()]);
      const hint = meant
        ? `Did you mean ${meant}?`
        : "Pass a data- attribute of the tag, such as patience-ms=3000.";
      throw badOption(`--set: there is no option "${written}". ${hint}`);
    }
    if (name === "signal" || name === "manifest") {
      const advice =
        name === "signal" ? "Use --signal URL." : "The tag names the manifest that this command writes.";
      throw badOption(`--set cannot set ${name}. ${advice}`);
    }
    dataset[name] = value;
  }
  if (cdns.length > 0)
    dataset.mirrors = [...new Set([...cdns.map(parseCdn), ...mirrorsIn(dataset.mirrors)])].join(" ");
  if (signal === undefined && !dataset.superPeers)
    throw badOption("Missing signaling server. Pass --signal URL or set RIVULET_SIGNAL.");
  try {
    readSiteTag(dataset);
    checkOptions(readScriptTag({ ...dataset, manifest: "/rivulet.json" }), "https://site.invalid/");
  } catch (cause) {
    if (!(cause instanceof RivuletError)) throw cause;
    const message = cause.message.replace(/^`(\w+)`/, (_, name: string) => attributeName(name));
    throw new RivuletError("bad-option", message.replace(/^data-/, "--set "), { cause });
  }
  return new Map(Object.entries(dataset).map(([name, value]) => [attributeName(name), value]));
}

/** The folders that a value of `data-mirrors` names, each with a slash at the end. */
export function mirrorsIn(attribute: string | undefined): string[] {
  const { mirrors = [] } = readScriptTag({ mirrors: attribute });
  return mirrors.map((mirror) => mirror.replace(/\/?$/, "/"));
}

function parseCdn(text: string): string {
  const url = /^(https?:)?\/\/[^/?#*][^?#*]*$/i.test(text)
    ? parseUrl(text, "https://site.invalid")
    : undefined;
  // Neither message quotes a password or a signature.
  if (url?.username || url?.password)
    throw badOption("--cdn takes no user name or password: every page shows it.");
  if (!url)
    throw badOption(
      `--cdn must be the folder's URL on the CDN, without a query or a wildcard, such as https://cdn.example/site/, not "${text.replace(/(?<=\?).+|[^/]*(?=@)/gs, "…")}".`,
    );
  if (/[,\s]+(https?:)?\/\//i.test(text) || url.pathname.includes(","))
    throw badOption("--cdn takes one URL, without a comma. Repeat the flag for another CDN.");
  return `${text.startsWith("//") ? "" : url.protocol}//${url.host}${url.pathname.replace(/\/?$/, "/")}`;
}
