/** The calls to a node with the capability `snapshots`. */
import type { CallRepositoryRequest } from "../../../common/generated/quidditch/data/CallRepositoryRequest.js";
import type { CallRepositoryResponse__Output } from "../../../common/generated/quidditch/data/CallRepositoryResponse.js";
import type { Repository } from "../../../common/generated/quidditch/data/Repository.js";
import type { SyncSnapshotsRequest } from "../../../common/generated/quidditch/data/SyncSnapshotsRequest.js";
import type { SyncSnapshotsResponse__Output } from "../../../common/generated/quidditch/data/SyncSnapshotsResponse.js";
import {
  type RepositorySpec,
  encryptionOf,
  uploadIntervalMsOf,
} from "../../../common/model/repository.js";

export interface SnapshotExchanges {
  readonly CallRepository: {
    readonly request: CallRepositoryRequest;
    readonly response: CallRepositoryResponse__Output;
  };
  readonly SyncSnapshots: {
    readonly request: SyncSnapshotsRequest;
    readonly response: SyncSnapshotsResponse__Output;
  };
}

export type IdentifiedSpec = RepositorySpec & { readonly id?: string | undefined };

export function wireRepository(spec: IdentifiedSpec): Repository {
  const { location, id } = spec;
  const intervalMs = uploadIntervalMsOf(spec);
  const common = {
    name: spec.name,
    type: location.type,
    is_readonly: spec.isReadOnly,
    snapshot_bytes_per_sec: spec.snapshotBytesPerSecondMax,
    restore_bytes_per_sec: spec.restoreBytesPerSecondMax,
    ...(id !== undefined && !spec.isReadOnly && { id }),
    ...(intervalMs !== undefined && { upload_interval_ms: intervalMs }),
  };
  if (location.type === "fs") return { ...common, path: location.path };
  const { client, bucket, basePath, storageClass = "" } = location;
  const { encryption, kmsKeyId } = encryptionOf(spec.settings);
  return {
    ...common,
    client,
    bucket,
    base_path: basePath,
    storage_class: storageClass,
    ...(encryption && { server_side_encryption: encryption }),
    ...(kmsKeyId && { kms_key_id: kmsKeyId }),
  };
}
