/** The place of a repository. Hosts and keys are only in the configuration of the data nodes. */
import { type Codec, oneOf, optional, string, union } from "./codec.js";

export type RepositoryLocation =
  /** A relative path begins in the first folder of `path_repo`. */
  | { readonly type: "fs"; readonly path: string }
  | {
      readonly type: "s3";
      readonly client: string;
      readonly bucket: string;
      /** Without slashes at its ends. Can be empty. */
      readonly basePath: string;
      readonly storageClass?: string | undefined;
    };

export const repositoryLocationCodec: Codec<RepositoryLocation> = union<RepositoryLocation, "type">(
  "type",
  {
    fs: { type: oneOf("fs"), path: string },
    s3: {
      type: oneOf("s3"),
      client: string,
      bucket: string,
      basePath: string,
      storageClass: optional(string),
    },
  },
);

export function isSamePlace(a: RepositoryLocation, b: RepositoryLocation): boolean {
  if (a.type === "fs") return b.type === "fs" && a.path === b.path;
  return (
    b.type === "s3" && a.client === b.client && a.bucket === b.bucket && a.basePath === b.basePath
  );
}
