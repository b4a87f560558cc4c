import { join } from "node:path";
import { badOption } from "../../../config/option-names.ts";
import { ifValid } from "../../../json/read.ts";
import { type AwsSection, awsSections, readAwsFile } from "./aws-files.ts";

export type Variables = Readonly<Record<string, string | undefined>>;

interface Key {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
  readonly sessionToken?: string;
}

const KEY_VARIABLES = ["AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN"];
const ENDPOINT_VARIABLES = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"];

/** The first of these variables that is set. */
type Read = (...names: string[]) => string | undefined;

/**
 * The settings of the AWS command line: its variables, or else a profile in its two files. Where they leave the endpoint or the key
 * in doubt, it refuses, because a signed request must not go to another host. No message quotes a value, which may be a secret.
 */
export class AwsProfile {
  /** The file that has the key, unless the variables have it. */
  readonly keyFile: string | undefined;
  readonly region: string;
  readonly endpoint: string | undefined;
  readonly addressingStyle: string;
  readonly #name: string;
  /** Those of the profile in `keyFile`. */
  readonly #headings: readonly string[];
  /** The endpoint for this text of `keyFile`. */
  readonly #endpointWith: (text: string | undefined) => string | undefined;
  #key: Key;

  /** @throws RivuletError `bad-option`. */
  constructor(variables: Variables) {
    const read: Read = (...names) => names.map((name) => variables[name]?.trim()).find(Boolean);
    const name = profileName(read);
    const given = KEY_VARIABLES.map((variable) => read(variable));
    const hasVariables = Boolean(given[0] || given[1]);
    const { credentials, config } = filesOf(read, hasVariables);
    const inConfig = name === "default" ? [name, `profile ${name}`] : [`profile ${name}`];
    const [own, configured] = [profileIn(credentials, [name]), profileIn(config, inConfig)];
    const profile = new Map([...configured, ...own]);
    const isKeyInConfig = !own.has("aws_access_key_id") && configured.has("aws_access_key_id");
    const keys = isKeyInConfig ? config : credentials;
    if (hasVariables ? !(given[0] && given[1]) : keys.text === undefined)
      throw badOption(
        "--origin-map names a bucket, so set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, " +
          "or name a readable file in AWS_SHARED_CREDENTIALS_FILE.",
      );
    if (hasVariables && name !== "default" && profile.size === 0 && !read(...ENDPOINT_VARIABLES))
      throw badOption(`No AWS file has the profile ${name}. Correct AWS_PROFILE, or unset it.`);
    if (!hasVariables && profile.has("role_arn"))
      throw badOption(
        `The server cannot assume the role_arn of the profile ${name}. Give it a profile that has the role's temporary key.`,
      );
    this.#name = name;
    this.#headings = isKeyInConfig ? inConfig : [name];
    this.keyFile = hasVariables ? undefined : keys.path;
    this.#key = hasVariables
      ? keyOf(given, "AWS_ACCESS_KEY_ID and AWS_SESSION_TOKEN")
      : this.#keyIn(keys.text ?? "");
    this.region = regionOf(read, hasVariables ? undefined : profile);
    this.#endpointWith = (text) => {
      const [ofKeys, ofConfig] = isKeyInConfig
        ? [credentials, { ...config, text }]
        : [{ ...credentials, text }, config];
      const settings = new Map([...profileIn(ofConfig, inConfig), ...profileIn(ofKeys, [name])]);
      return read(...ENDPOINT_VARIABLES) ?? endpointOf(name, settings, ofConfig);
    };
    this.endpoint = this.#endpointWith(keys.text);
    if (hasVariables && this.endpoint !== read(...ENDPOINT_VARIABLES))
      throw badOption(
        `The key is in AWS_ACCESS_KEY_ID, but the endpoint is in the profile ${name}. Set AWS_ENDPOINT_URL to the key's storage.`,
      );
    if (this.endpoint && ignoresEndpoints(read, profile))
      throw badOption("An endpoint is set, and ignore_configured_endpoint_urls too. Remove one of them.");
    this.addressingStyle = addressingStyleOf(profile);
  }

  get key(): Key {
    return this.#key;
  }

  /** Takes the key from a new version of `keyFile`. @throws RivuletError `bad-option`; the key then stays. */
  renew(text: string): void {
    const key = this.#keyIn(text);
    if (this.#endpointWith(text) !== this.endpoint)
      throw badOption(
        `The endpoint of the profile ${this.#name} has changed. Restart the server to use it and its key.`,
      );
    this.#key = key;
  }

  #keyIn(text: string): Key {
    const section = profileIn({ path: this.keyFile, text }, this.#headings);
    const values = KEY_VARIABLES.map((variable) => section.get(variable.toLowerCase()));
    const where = `[${this.#name}] of ${this.keyFile}`;
    if (!values[0] || !values[1])
      throw badOption(`Write aws_access_key_id and aws_secret_access_key into ${where}, or set AWS_PROFILE.`);
    return keyOf(values, `aws_access_key_id and aws_session_token in ${where}`);
  }
}

interface AwsFile {
  readonly path: string | undefined;
  /** Undefined if it does not exist. */
  readonly text: string | undefined;
}

function profileName(read: Read): string {
  const name = read("AWS_PROFILE", "AWS_DEFAULT_PROFILE") ?? "default";
  if (name !== (read("AWS_DEFAULT_PROFILE") ?? name))
    throw badOption("AWS_PROFILE and AWS_DEFAULT_PROFILE name different profiles. Unset one of them.");
  return name;
}

/** `hasKey`: the variables have it. A service then needs no home folder, and may be kept out of it. */
function filesOf(read: Read, hasKey: boolean): Record<"credentials" | "config", AwsFile> {
  const endpoint = read(...ENDPOINT_VARIABLES);
  const home = read("HOME", "USERPROFILE");
  const fileOf = (variable: string, file: string): AwsFile => {
    const path = read(variable)?.replace(/^~(?=\/)/, home ?? "~") ?? (home && join(home, ".aws", file));
    const isOptional = hasKey && (endpoint || !read(variable));
    return { path, text: isOptional ? ifValid(() => readAwsFile(path)) : readAwsFile(path) };
  };
  const credentials = fileOf("AWS_SHARED_CREDENTIALS_FILE", "credentials");
  const config = fileOf("AWS_CONFIG_FILE", "config");
  if (config.text === undefined && read("AWS_CONFIG_FILE") && !endpoint)
    throw badOption("AWS_CONFIG_FILE names no file. Correct it, or unset it.");
  return { credentials, config };
}

function regionOf(read: Read, profile: AwsSection | undefined): string {
  const region = read("AWS_REGION", "AWS_DEFAULT_REGION") ?? profile?.get("region") ?? "us-east-1";
  if (!/^[\w-]+$/.test(region))
    throw badOption("AWS_REGION, or the profile's region, must be a region's name, such as eu-central-1.");
  return region;
}

function addressingStyleOf(profile: AwsSection): string {
  const style = profile.get("s3.addressing_style") ?? "auto";
  if (!["auto", "path", "virtual"].includes(style))
    throw badOption("addressing_style in the AWS config file must be auto, path or virtual.");
  return style;
}

function ignoresEndpoints(read: Read, profile: AwsSection): boolean {
  const value = read("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS") ?? profile.get("ignore_configured_endpoint_urls");
  return value?.toLowerCase() === "true";
}

/** The settings under all of these headings. AWS's tools disagree on which of two counts. */
function profileIn({ path, text = "" }: AwsFile, headings: readonly string[]): AwsSection {
  const sections = awsSections(text, path);
  const settings = headings.flatMap((heading) => [...(sections.get(heading) ?? [])]);
  const merged = new Map(settings);
  const [differing] = settings.find(([name, value]) => merged.get(name) !== value) ?? [];
  if (differing)
    throw badOption(`[${headings.join("] and [")}] of ${path} both have ${differing}. Keep one of them.`);
  return merged;
}

/** That of the profile's `services` section comes first. Undefined stands for AWS. */
function endpointOf(name: string, profile: AwsSection, config: AwsFile): string | undefined {
  const sections = awsSections(config.text ?? "", config.path);
  const services = profile.has("services") ? sections.get(`services ${profile.get("services")}`) : new Map();
  if (!services)
    throw badOption(
      `The profile ${name} names services for which ${config.path} has no [services NAME] section.`,
    );
  const endpoint = services.get("s3.endpoint_url") ?? profile.get("endpoint_url");
  // AWS's tools would ignore these, but the owner means other storage than AWS.
  const misplaced = [profile, services, sections.get(name) ?? []].flatMap((section) => [...section]);
  if (!endpoint && misplaced.some(([setting]) => /^(s3(api)?\.)?endpoint(_url)?$/.test(setting)))
    throw badOption(
      `The endpoint of the profile ${name} is not where AWS's tools read it. Write endpoint_url directly below [profile ${name}].`,
    );
  return endpoint;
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
