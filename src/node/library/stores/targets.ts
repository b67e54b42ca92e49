/** Checks locations and keys, so that no request leaves the configured folders and servers. */
import { join, resolve } from "node:path";

import { basePathBytesMax, keyLengthMax } from "./limits.js";
import type { S3ClientOptions, StoreOptions } from "./store-options.js";
import type { StoreLocation } from "../../../common/repository/object-store.js";

export interface FolderTarget {
  readonly type: "fs";
  /** The folder of `path_repo` that contains `path`. */
  readonly root: string;
  readonly path: string;
}

type S3Location = Extract<StoreLocation, { type: "s3" }>;

export interface S3Target extends S3Location {
  readonly options: S3ClientOptions;
}

export type Target = FolderTarget | S3Target;

/** Touches no file. Throws if the options do not allow the location. */
export function targetOf(location: StoreLocation, options: StoreOptions): Target {
  return location.type === "fs"
    ? folderTarget(location.path, options)
    : s3Target(location, options);
}

export function targetText(target: Target): string {
  if (target.type === "fs") return `the folder ${target.path}`;
  const { endpoint, region } = target.options;
  return `the bucket ${target.bucket} at ${endpoint ?? `Amazon S3 in ${region}`}`;
}

export function s3SettingName(client: string, setting: string): string {
  return client === "default" ? `s3.${setting}` : `s3.client.${client}.${setting}`;
}

/** Both paths must be absolute. A folder is inside itself. */
export function isInside(path: string, folder: string): boolean {
  return join(path, "/").startsWith(join(folder, "/"));
}

/** Listings omit all other names, such as `lost+found` and temporary files. */
export function isKey(text: string): boolean {
  return (
    text.length <= keyLengthMax && text.split("/").every((name) => /^(?!\.)[\w.:=-]+$/.test(name))
  );
}

export function isPrefix(text: string): boolean {
  return text === "" || (text.endsWith("/") && isKey(text.slice(0, -1)));
}

function folderTarget(given: string, { folders }: StoreOptions): FolderTarget {
  const [first] = folders;
  if (first === undefined) {
    throw new Error(
      "this node allows no folder for snapshots; list a shared folder in its setting path_repo",
    );
  }
  const path = resolve(first, given);
  // The innermost folder can be a symbolic link that leaves the others.
  const [root] = folders
    .map((folder) => resolve(folder))
    .filter((folder) => isInside(path, folder))
    .sort((one, other) => other.length - one.length);
  if (root === undefined || path.includes("\0")) {
    throw new Error(
      `the location ${JSON.stringify(given)} is outside the folders that this node allows ` +
        `(${folders.join(", ")}); use one of them, or extend its setting path_repo`,
    );
  }
  return { type: "fs", root, path };
}

function s3Target(location: S3Location, { s3Clients }: StoreOptions): S3Target {
  const { bucket, basePath } = location;
  const client = location.client.toLowerCase();
  const options = s3Clients.get(client);
  if (options === undefined) {
    throw new Error(
      `this node has no S3 client ${JSON.stringify(client)}; name a file with keys in its ` +
        `setting ${s3SettingName(client, "keys_file")}`,
    );
  }
  // The SDK selects another host for an ARN, and for these suffixes.
  if (!/^[a-z0-9][a-z0-9._-]{1,61}[a-z0-9]$/.test(bucket) || /\.\.|--\w+-s3$/.test(bucket)) {
    throw new Error(
      "the bucket needs a name of 3 to 63 lower-case letters, digits, dots or hyphens; " +
        "URLs, ARNs and directory buckets are not supported",
    );
  }
  if (!isBasePath(basePath)) {
    throw new Error(
      `base_path must have at most ${basePathBytesMax} bytes, no backslashes or control ` +
        'characters, and no parts that are empty, "." or ".."',
    );
  }
  return { ...location, client, options };
}

function isBasePath(text: string): boolean {
  if (Buffer.byteLength(text) > basePathBytesMax || /[\\\p{Cc}\p{Cs}]/u.test(text)) return false;
  return text === "" || text.split("/").every((name) => !["", ".", ".."].includes(name));
}
