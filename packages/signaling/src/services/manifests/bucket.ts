import { unescape as percentDecoded } from "node:querystring";
import { AwsV4Signer } from "aws4fetch";
import { webOrigin } from "../../config/option-kinds.ts";
import { badOption } from "../../config/option-names.ts";
import { stripQuery } from "./strip-query.ts";

export type Variables = Readonly<Record<string, string | undefined>>;

/** Returns the headers that authorize a GET. */
export type Sign = (url: URL) => Promise<Record<string, string>>;

/**
 * The URL of `s3://BUCKET/PATH`, and the signer of its requests, by the environment variables of the AWS command line.
 * @throws RivuletError `bad-option`, which quotes no variable's value.
 */
export function openBucket(
  { bucket, path }: { readonly bucket: string; readonly path: string },
  variables: Variables,
): { readonly url: string; readonly sign: Sign } {
  const read = (...names: string[]) => names.map((name) => variables[name]?.trim()).find(Boolean);
  const [accessKeyId, secretAccessKey] = [read("AWS_ACCESS_KEY_ID"), read("AWS_SECRET_ACCESS_KEY")];
  const sessionToken = read("AWS_SESSION_TOKEN");
  if (!accessKeyId || !secretAccessKey)
    throw badOption(`--origin-map names s3://${bucket}, so set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY.`);
  if (/[^\x21-\x7e]/.test(accessKeyId + (sessionToken ?? "")))
    throw badOption("AWS_ACCESS_KEY_ID and AWS_SESSION_TOKEN must be printable ASCII without spaces.");
  const region = read("AWS_REGION", "AWS_DEFAULT_REGION") ?? "us-east-1";
  if (!/^[\w-]+$/.test(region)) throw badOption("AWS_REGION must be a region's name, such as eu-central-1.");
  const endpoint = read("AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL");
  const origin = endpoint && webOrigin(endpoint);
  if (endpoint && !origin)
    throw badOption(
      "AWS_ENDPOINT_URL must be a URL without a path or a login, such as https://s3.example:8333.",
    );
  const host = `s3.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`;
  // AWS's certificate does not cover a bucket's name that has dots.
  const root =
    origin || bucket.includes(".") ? `${origin || `https://${host}`}/${bucket}` : `https://${bucket}.${host}`;
  const keys = { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }), cache: new Map() };
  const sign: Sign = async ({ href }) => {
    const { headers } = await new AwsV4Signer({ ...keys, url: href, service: "s3", region }).sign();
    return Object.fromEntries(headers);
  };
  return { url: new URL(`${root}/${encoded(path.split("/"))}`).href, sign };
}

/** An object's path for a percent-encoded one. Without the query, by which a client could have other calls of S3's API signed. */
export function objectPath(rest: string): string {
  return encoded(
    stripQuery(rest)
      .split("/")
      .map((name) => percentDecoded(name)),
  );
}

/** S3 servers disagree on what `+` means. */
function encoded(names: readonly string[]): string {
  return names.map(encodeURIComponent).join("/");
}
