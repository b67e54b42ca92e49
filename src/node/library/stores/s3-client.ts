/** Configures the client of the AWS SDK, and describes its errors without secrets. */
import { Agent as HttpAgent } from "node:http";
import { Agent } from "node:https";
import { Readable } from "node:stream";

import { S3Client } from "@aws-sdk/client-s3";

import { maxSealedBytes } from "../../../common/repository/sealing.js";
import type { ClientFiles } from "./client-files.js";
import { s3AttemptsMax, s3ConnectMsMax, s3SilenceMsMax } from "./limits.js";
import { s3SettingName, type S3Target } from "./targets.js";

interface SdkError extends NodeJS.ErrnoException {
  readonly $metadata?: { readonly httpStatusCode?: number };
}

class ResponseTooLargeError extends Error {
  override readonly name = "ResponseTooLarge";
}

export function createS3Client({ options, bucket }: S3Target, { keys, ca }: ClientFiles): S3Client {
  const { endpoint, region, proxy } = options;
  // An agent ignores the variables of the process, so only the setting can select a proxy.
  const proxyEnv = proxy === undefined ? undefined : { HTTP_PROXY: proxy, HTTPS_PROXY: proxy };
  const client = new S3Client({
    region,
    ...(endpoint !== undefined && { endpoint }),
    // The SDK adds a field to this object.
    ...(keys !== "search" && { credentials: { ...keys } }),
    forcePathStyle: options.isPathStyle || bucket.includes("."),
    // Without these five, variables, profiles or responses could select other hosts.
    ignoreConfiguredEndpointUrls: true,
    useDualstackEndpoint: false,
    useFipsEndpoint: false,
    followRegionRedirects: false,
    defaultsMode: "standard",
    // Some servers reject the newer checksums, or do not respond to `Expect`.
    requestChecksumCalculation: "WHEN_REQUIRED",
    responseChecksumValidation: "WHEN_REQUIRED",
    expectContinueHeader: false,
    retryMode: "standard",
    maxAttempts: s3AttemptsMax,
    requestHandler: {
      connectionTimeout: s3ConnectMsMax,
      socketTimeout: s3SilenceMsMax,
      httpAgent: new HttpAgent({ keepAlive: true, proxyEnv }),
      httpsAgent: new Agent({ keepAlive: true, ca, proxyEnv }),
    },
  });
  // The SDK repeats a broken download only if the body is read within the attempt.
  client.middlewareStack.add(
    (next) => async (request) => {
      const result = await next(request);
      const response = result.response as { body: Readable };
      response.body = Readable.from(await chunksOf(response.body));
      return result;
    },
    { step: "deserialize", priority: "low" },
  );
  return client;
}

async function chunksOf(body: AsyncIterable<Buffer>): Promise<Buffer[]> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > maxSealedBytes) throw new ResponseTooLargeError();
    chunks.push(chunk);
  }
  return chunks;
}

/** Uses only codes, because the messages of servers and parsers can quote a signed request. */
export function s3ErrorText(error: unknown, client: string): string {
  const { name, code = name, $metadata } = error as SdkError;
  const status = $metadata?.httpStatusCode;
  const shown = /^[\w.]{1,64}$/.test(code) && code !== "Error" ? code : "unexpected response";
  const cause = status === undefined ? shown : `${shown} (status ${status})`;
  return `${cause}; ${remedyOf(cause, client)}`;
}

const kmsActions = "kms:GenerateDataKey and kms:Decrypt";
const deniedAdvice =
  "allow s3:ListBucket, s3:GetObject, s3:PutObject and s3:DeleteObject, and with KMS also " +
  `${kmsActions}; if the bucket demands encryption, set server_side_encryption_type for the repository`;

function remedyOf(cause: string, client: string): string {
  const setting = (name: string): string => `the node's setting ${s3SettingName(client, name)}`;
  const remedies: readonly (readonly [RegExp, string])[] = [
    [/NoSuchBucket/, "create the bucket, or correct its name"],
    [/AccessKeyId|Signature|Token/, `check the keys in the file of ${setting("keys_file")}`],
    [/CredentialsProvider/, `give the machine or pod a role, or use ${setting("keys_file")}`],
    [/TimeTooSkewed/, "correct the clock of the node"],
    [/InvalidObjectState/, "restore the object from the archive, and let the bucket archive none"],
    [/StorageClass/, "register the repository with another storage_class"],
    [/Quota|status 507/, "enlarge the storage, or delete snapshots"],
    [/LocationConstraint/, `set ${setting("region")} to the region of the bucket`],
    [/^KMS|KMS\w*Exception/, `check the KMS key, and allow ${kmsActions}`],
    [/PROXY|status 407/, `check the proxy, and ${setting("proxy")}`],
    [/HeaderMalformed|Region|status 30/, `check the endpoint, and ${setting("region")}`],
    [/status 403/, deniedAdvice],
    [/CERT|UNABLE_TO_VERIFY/, `check the certificate of the server, and ${setting("ca_file")}`],
  ];
  const found = remedies.find(([pattern]) => pattern.test(cause));
  return found?.[1] ?? `check the server, and ${setting("endpoint")}`;
}
