/** The folders and S3 servers that a node may use for snapshots. */

export interface S3ClientOptions {
  /** URL of the server. If omitted, the client uses Amazon S3. */
  readonly endpoint?: string | undefined;
  readonly region: string;
  /** URL of an HTTP proxy. */
  readonly proxy?: string | undefined;
  /** True if the bucket is part of the path, and not of the host name. */
  readonly isPathStyle: boolean;
  /** With `search`, the AWS SDK reads variables and profiles, and calls metadata services. */
  readonly credentials: { readonly keysFile: string } | "search";
  /** Replaces the CAs of Node.js. */
  readonly caFile?: string | undefined;
}

export interface StoreOptions {
  /** Absolute paths. */
  readonly folders: readonly string[];
  /** By name, in lower case. */
  readonly s3Clients: ReadonlyMap<string, S3ClientOptions>;
}
