/** The interface of a folder or a bucket. Only data nodes have one. */
import type { RepositoryLocation } from "../model/repository-location.js";

export interface Listing {
  /** Full keys. With `isShallow`, each folder appears once, and ends with a slash. */
  readonly keys: readonly string[];
  /** Undefined on the last page. */
  readonly next?: string | undefined;
}

export interface ListRequest {
  /** Empty, or ends with a slash. */
  readonly prefix: string;
  readonly isShallow: boolean;
  /** `next` of the previous page. */
  readonly page?: string | undefined;
}

/**
 * Each call ends within a deadline, or when its signal is aborted. A call that has failed can still
 * take effect, at any later time. A key never gets two contents, so that does no harm. The texts of
 * errors contain no secrets.
 */
export interface ObjectStore {
  /** Atomic and durable. Each later call can read and list the object. */
  put(key: string, bytes: Uint8Array, signal: AbortSignal): Promise<void>;
  /** Returns undefined only if the store says that the object is missing. */
  get(key: string, signal: AbortSignal): Promise<Uint8Array | undefined>;
  list(request: ListRequest, signal: AbortSignal): Promise<Listing>;
  /** Succeeds if the object is missing. */
  delete(key: string, signal: AbortSignal): Promise<void>;
}

/** Like {@link ObjectStore}, but each object is compressed, and has a version and a checksum. */
export interface SealedStore extends Pick<ObjectStore, "list" | "delete"> {
  /** Returns the stored size in bytes. */
  write(key: string, content: Uint8Array, signal: AbortSignal): Promise<number>;
  /** @throws BadObjectError */
  read(key: string, signal: AbortSignal): Promise<{ content: Uint8Array; storedBytes: number }>;
}

export type StoreLocation = RepositoryLocation & {
  /** For S3: `AES256` or `aws:kms`. If it is omitted, the default of the bucket applies. */
  readonly encryption?: string | undefined;
  readonly kmsKeyId?: string | undefined;
};

/** Throws if the configuration of this node does not allow the location. It touches no store. */
export type StoreFinder = (location: StoreLocation) => SealedStore;

export type ObjectFault = "missing" | "damaged" | "from a newer release";

/** Repeating the call is useless. */
export class BadObjectError extends Error {
  override readonly name = "BadObjectError";
  readonly key: string;
  readonly fault: ObjectFault;

  constructor(key: string, fault: ObjectFault) {
    super(`the object ${key} is ${fault}`);
    this.key = key;
    this.fault = fault;
  }
}

/** The reason for aborting a call whose caller cannot wait longer. A store adds its place. */
export class NoResponseError extends Error {
  override readonly name = "NoResponseError";
  readonly waitedMs: number;

  constructor(waitedMs: number, place = "the repository") {
    super(`${place} has not responded for ${waitedMs / 1000} s; check its server and the firewall`);
    this.waitedMs = waitedMs;
  }
}
