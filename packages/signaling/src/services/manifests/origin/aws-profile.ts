import { readFileSync } from "node:fs";
import { join } from "node:path";
import { badOption } from "../../../config/option-names.ts";
import { ifValid } from "../../../json/read.ts";

export type Variables = Readonly<Record<string, string | undefined>>;

interface Key {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

/**
 * The settings of the AWS command line: its variables, or else a profile in its two files. No message quotes a value, which may be
 * a secret.
 */
export class AwsProfile {
  /** The shared credentials file, unless the variables have the key. */
  readonly keyFile: string | undefined;
  readonly region: string;
  readonly endpoint: string | undefined;
  readonly addressingStyle: string;
  readonly #name: string;
  #key: Key;

  /** @throws RivuletError `bad-option`. */
  constructor(variables: Variables) {
    const read = (...names: string[]) => names.map((name) => variables[name]?.trim()).find(Boolean);
    const home = read("HOME", "USERPROFILE");
    const fileOf = (variable: string, name: string) => read(variable) ?? (home && join(home, ".aws", name));
    const textOf = (path?: string) => (path ? ifValid(() => readFileSync(path, "utf8")) : undefined);
    this.#name = read("AWS_PROFILE") ?? "default";
    const given = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"].map((name) =>
      read(name),
    );
    this.keyFile = given[0] || given[1] ? undefined : fileOf("AWS_SHARED_CREDENTIALS_FILE", "credentials");
    const keys = textOf(this.keyFile);
    if (keys === undefined && !(given[0] && given[1]))
      throw badOption(
        "--origin-map names a bucket, so set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, " +
          "or name a readable file in AWS_SHARED_CREDENTIALS_FILE.",
      );
    this.#key =
      keys === undefined ? keyOf(given, "AWS_ACCESS_KEY_ID and AWS_SESSION_TOKEN") : this.#keyIn(keys);
    const section = this.#name === "default" ? "default" : `profile ${this.#name}`;
    const config = sectionOf(textOf(fileOf("AWS_CONFIG_FILE", "config")) ?? "", section);
    // A profile's endpoint must not get a key that is not its own.
    const own = this.keyFile ? config : undefined;
    this.region = read("AWS_REGION", "AWS_DEFAULT_REGION") ?? own?.get("region") ?? "us-east-1";
    this.endpoint = read("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL") ?? own?.get("endpoint_url");
    this.addressingStyle = config.get("s3.addressing_style") ?? "auto";
    if (!/^[\w-]+$/.test(this.region))
      throw badOption("AWS_REGION, or the profile's region, must be a region's name, such as eu-central-1.");
    if (!["auto", "path", "virtual"].includes(this.addressingStyle))
      throw badOption("addressing_style in the AWS config file must be auto, path or virtual.");
  }

  get key(): Key {
    return this.#key;
  }

  /** Takes the key from a new version of `keyFile`. @throws RivuletError `bad-option`; the key then stays. */
  renew(text: string): void {
    this.#key = this.#keyIn(text);
  }

  #keyIn(text: string): Key {
    const section = sectionOf(text, this.#name);
    const values = ["access_key_id", "secret_access_key", "session_token"].map((name) =>
      section.get(`aws_${name}`),
    );
    const where = `[${this.#name}] of ${this.keyFile}`;
    if (!values[0] || !values[1])
      throw badOption(`Write aws_access_key_id and aws_secret_access_key into ${where}, or set AWS_PROFILE.`);
    return keyOf(values, `aws_access_key_id and aws_session_token in ${where}`);
  }
}

/** `subject`: the two that become headers. */
function keyOf(
  [accessKeyId = "", secretAccessKey = "", sessionToken]: readonly (string | undefined)[],
  subject: string,
): Key {
  if (/[^\x21-\x7e]/.test(accessKeyId + (sessionToken ?? "")))
    throw badOption(`${subject} must be printable ASCII without spaces.`);
  return { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) };
}

/** The values of one section of an INI file. Those that are indented below an empty `s3 =` are named `s3.NAME`. */
function sectionOf(text: string, wanted: string): Map<string, string> {
  const values = new Map<string, string>();
  let section: string | undefined;
  let parent: { readonly name: string; readonly depth: number } | undefined;
  for (const line of text.split("\n")) {
    const heading = /^\s*\[([^\]]*)\]/.exec(line)?.[1];
    if (heading !== undefined) [section, parent] = [heading.trim().replace(/\s+/, " "), undefined];
    const [, indent = "", given, rest = ""] = /^(\s*)(\w+)\s*=(.*)$/s.exec(line) ?? [];
    if (section !== wanted || given === undefined) continue;
    const [name, value] = [given.toLowerCase(), rest.trim()];
    if (parent && indent.length <= parent.depth) parent = undefined;
    if (value) values.set(parent ? `${parent.name}.${name}` : name, value);
    else parent ??= { name, depth: indent.length };
  }
  return values;
}
