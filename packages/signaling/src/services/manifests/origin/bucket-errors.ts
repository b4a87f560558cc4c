import type { Failure } from "../common/failure.ts";

/** The code comes first in an error's XML. */
const MAX_ERROR_BYTES = 1024;

const REGION = "Set AWS_REGION to the bucket's region.";
const BUSY = "The storage is overloaded. Viewers load from the origin until it recovers.";
const ACCESS =
  "Check the path in the bucket, and that the key has s3:GetObject, and kms:Decrypt for a bucket that uses KMS.";
const VIRTUAL =
  'The storage refuses path-style requests. Run "aws configure set s3.addressing_style virtual", and restart.';

/** By the `Code` of an error response. */
const ADVICE: ReadonlyMap<string, string> = new Map(
  Object.entries({
    AccessDenied: ACCESS,
    NoSuchKey: "Check the path in the bucket.",
    NoSuchBucket: "Check the bucket's name, and AWS_ENDPOINT_URL.",
    InvalidAccessKeyId:
      "The storage does not know the key. Check its id, AWS_ENDPOINT_URL, and that a temporary key has its session token.",
    SignatureDoesNotMatch:
      "Check the secret key, and that no proxy changes the host or the path of requests.",
    ExpiredToken:
      "The session token has expired. Keep the key in AWS_SHARED_CREDENTIALS_FILE, and renew it there in time.",
    InvalidToken: "The session token is damaged, or belongs to another key.",
    RequestTimeTooSkewed: "Set this server's clock.",
    InvalidObjectState: "The object is archived. Restore it.",
    PermanentRedirect: REGION,
    AuthorizationHeaderMalformed: REGION,
    IllegalLocationConstraintException: REGION,
    SlowDown: BUSY,
    // Alibaba OSS and Tencent COS.
    SecondLevelDomainForbidden: VIRTUAL,
    PathStyleDomainForbidden: VIRTUAL,
    // Google Cloud Storage.
    UserProjectMissing: "Turn off Requester Pays for the bucket.",
  }),
);

/** Only a known code is returned: the body also has the key's id and the signed request. */
export async function readBucketCode(body: AsyncIterable<Buffer>): Promise<string | undefined> {
  let text = "";
  for await (const chunk of body) {
    text += chunk.toString("latin1", 0, MAX_ERROR_BYTES);
    if (text.length >= MAX_ERROR_BYTES) break;
  }
  const code = /<Code>(\w+)<\/Code>/.exec(text)?.[1] ?? "";
  return ADVICE.has(code) ? code : undefined;
}

/** For a failed read of a bucket. */
export function bucketAdvice({ code, status = 0, bucketCode = "" }: Failure): string | undefined {
  const known = ADVICE.get(bucketCode);
  if (known) return known;
  if (code === "redirect-not-allowed" || status === 301) return REGION;
  if (status >= 500 || status === 429) return BUSY;
  if (status > 0) return ACCESS;
  return code === "origin-failed" ? "Check AWS_REGION, AWS_ENDPOINT_URL and addressing_style." : undefined;
}

/** Unless the key may list the bucket, S3 responds to a missing object as to a forbidden one. */
export function mayBeAbsent({ status, bucketCode }: Failure): boolean {
  if (bucketCode !== undefined) return bucketCode === "NoSuchKey" || bucketCode === "AccessDenied";
  return status === 403 || status === 404;
}
