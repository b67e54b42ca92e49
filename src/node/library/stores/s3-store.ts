/** A repository in a bucket of Amazon S3, or of a compatible server. */
import { hash } from "node:crypto";
import { isDeepStrictEqual } from "node:util";

import {
  DeleteObjectCommand,
  GetObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  type S3Client,
  type ServerSideEncryption,
  type StorageClass,
} from "@aws-sdk/client-s3";

import type { Listing, ListRequest, ObjectStore } from "../../../common/repository/object-store.js";
import { type ClientFiles, readClientFiles } from "./client-files.js";
import { pageKeysMax, billedBytesMin } from "./limits.js";
import { createS3Client, s3ErrorText } from "./s3-client.js";
import { isKey, isPrefix, type S3Target, targetText } from "./targets.js";
import { isProbe } from "../../../common/repository/keys.js";

/** The response could be mistaken for a success, like the start page of a web server. */
class IncompleteResponseError extends Error {
  override readonly name = "IncompleteResponse";
}

/** The caller must check keys and prefixes. */
export class S3Store implements ObjectStore {
  readonly #target: S3Target;
  readonly #base: string;
  #current: { readonly files: ClientFiles; readonly client: S3Client } | undefined;

  constructor(target: S3Target) {
    this.#target = target;
    this.#base = target.basePath === "" ? "" : `${target.basePath}/`;
  }

  put(key: string, bytes: Uint8Array, abortSignal: AbortSignal): Promise<void> {
    const command = new PutObjectCommand({
      ...this.#object(key),
      Body: bytes,
      // A bucket with Object Lock requires a checksum.
      ContentMD5: hash("md5", bytes, "base64"),
      StorageClass: storageClassOf(this.#target, key, bytes.length) as StorageClass | undefined,
      ServerSideEncryption: this.#target.encryption as ServerSideEncryption | undefined,
      SSEKMSKeyId: this.#target.kmsKeyId,
    });
    return this.#call(`write ${key}`, async (client) => {
      const { ETag } = await client.send(command, { abortSignal });
      if (ETag === undefined) throw new IncompleteResponseError();
    });
  }

  get(key: string, abortSignal: AbortSignal): Promise<Uint8Array | undefined> {
    const command = new GetObjectCommand(this.#object(key));
    return this.#call(`read ${key}`, async (client) => {
      const response = await client.send(command, { abortSignal }).catch(ignoreMissingKey);
      if (response === undefined) return undefined;
      if (response.Body === undefined || response.ETag === undefined) {
        throw new IncompleteResponseError();
      }
      return response.Body.transformToByteArray();
    });
  }

  list({ prefix, isShallow, page }: ListRequest, abortSignal: AbortSignal): Promise<Listing> {
    const command = new ListObjectsV2Command({
      Bucket: this.#target.bucket,
      Prefix: this.#base + prefix,
      Delimiter: isShallow ? "/" : undefined,
      ContinuationToken: page || undefined,
      MaxKeys: pageKeysMax,
    });
    const relative = (name = ""): string => {
      if (!name.startsWith(this.#base + prefix)) throw new IncompleteResponseError();
      return name.slice(this.#base.length);
    };
    return this.#call(`list ${prefix || "the objects"}`, async (client) => {
      const response = await client.send(command, { abortSignal });
      const { Contents = [], CommonPrefixes = [], IsTruncated } = response;
      const next = IsTruncated ? response.NextContinuationToken : undefined;
      if (IsTruncated !== false && (!next || next === page)) throw new IncompleteResponseError();
      const objects = Contents.map(({ Key }) => relative(Key)).filter(isKey);
      const folders = CommonPrefixes.map(({ Prefix }) => relative(Prefix)).filter(isPrefix);
      return { keys: [...objects, ...folders].sort(), next };
    });
  }

  delete(key: string, abortSignal: AbortSignal): Promise<void> {
    const command = new DeleteObjectCommand(this.#object(key));
    return this.#call(`delete ${key}`, async (client) => {
      await client.send(command, { abortSignal }).catch(ignoreMissingKey);
    });
  }

  #object(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.#target.bucket, Key: this.#base + key };
  }

  /** Reads the files of the client first, so that new keys need no restart. */
  async #call<T>(action: string, send: (client: S3Client) => Promise<T>): Promise<T> {
    const target = this.#target;
    const files = readClientFiles(target.client, target.options);
    if (this.#current === undefined || !isDeepStrictEqual(files, this.#current.files)) {
      this.#current = { files, client: createS3Client(target, files) };
    }
    try {
      return await send(this.#current.client);
    } catch (error) {
      const reason = s3ErrorText(error, target.client);
      throw new Error(`cannot ${action} in ${targetText(target)}: ${reason}`);
    }
  }
}

/** A probe always has the class, so that a registration fails if the server does not know it. */
function storageClassOf(
  { storageClass }: S3Target,
  key: string,
  bytes: number,
): string | undefined {
  const name = storageClass?.toUpperCase();
  const isOverpriced = /_I[AR]$/.test(name ?? "") && bytes < billedBytesMin && !isProbe(key);
  return isOverpriced ? undefined : name;
}

/** The status 404 is not enough: it also stands for a missing bucket, or comes from a proxy. */
function ignoreMissingKey(error: unknown): undefined {
  if (error instanceof Error && error.name === "NoSuchKey") return undefined;
  throw error;
}
