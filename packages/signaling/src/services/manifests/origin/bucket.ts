import { isIP } from "node:net";
import { unescape as percentDecoded } from "node:querystring";
import { AwsV4Signer } from "aws4fetch";
import { badOption } from "../../../config/option-names.ts";
import { urlPrefix } from "../../../config/origin-mapping.ts";
import { stripQuery } from "../common/quoting.ts";
import type { AwsProfile } from "./aws-profile.ts";

/** Returns the headers that authorize a GET. */
export type Sign = (url: URL) => Promise<Record<string, string>>;

/** The URL of `s3://BUCKET/PATH`, and the signer of its requests. @throws RivuletError `bad-option`. */
export function openBucket(
  { bucket, path }: { readonly bucket: string; readonly path: string },
  profile: AwsProfile,
): { readonly url: string; readonly sign: Sign } {
  const { region, endpoint, addressingStyle } = profile;
  const root = urlPrefix(
    endpoint ?? `https://s3.${region}.amazonaws.com${region.startsWith("cn-") ? ".cn" : ""}`,
  );
  if (!root)
    throw badOption(
      "AWS_ENDPOINT_URL, or the profile's endpoint_url, must be a URL without a query or a login, such as https://s3.example:8333.",
    );
  const url = new URL(root.replace(/\/?$/, "/"));
  // AWS's certificate does not cover a bucket's name that has dots.
  const isVirtual =
    addressingStyle === "auto" ? !endpoint && !bucket.includes(".") : addressingStyle === "virtual";
  if (isVirtual && isIP(url.hostname.replace(/^\[|\]$/g, "")))
    throw badOption("addressing_style = virtual needs a host name in AWS_ENDPOINT_URL, not an IP address.");
  if (isVirtual) url.hostname = `${bucket}.${url.hostname}`;
  const cache = new Map<string, ArrayBuffer>();
  const sign: Sign = async ({ href }) => {
    // It gains a signing key with each day and each renewal.
    if (cache.size > 1) cache.clear();
    const { headers } = await new AwsV4Signer({
      ...profile.key,
      cache,
      url: href,
      service: "s3",
      region,
    }).sign();
    return Object.fromEntries(headers);
  };
  return {
    url: new URL(`${url.href}${isVirtual ? "" : `${bucket}/`}${encoded(path.split("/"))}`).href,
    sign,
  };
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
