/** Converts a repository, and a snapshot in it, to the messages of DataService. */
import type { Repository as WireRepository } from "../../generated/quidditch/data/Repository.js";
import type { SnapshotSource } from "../../generated/quidditch/data/SnapshotSource.js";
import type { RepositorySpec } from "../../state/model/repository.js";
import type { RestoreSource } from "./data-node.js";

export function wireRepository(repository: RepositorySpec): WireRepository {
  const { name, location } = repository;
  const common = {
    name,
    type: location.type,
    is_readonly: repository.isReadOnly,
    snapshot_bytes_per_sec: repository.snapshotBytesPerSecondMax,
    restore_bytes_per_sec: repository.restoreBytesPerSecondMax,
  };
  if (location.type === "fs") return { ...common, path: location.path };
  const { client, bucket, basePath, storageClass = "" } = location;
  return { ...common, client, bucket, base_path: basePath, storage_class: storageClass };
}

export function wireRestoreSource({ repository, origin }: RestoreSource): SnapshotSource {
  return {
    repository: wireRepository(repository),
    manifest_folder: origin.manifestFolder,
    index_uuid: origin.indexUuid,
    is_latest: origin.until === "latest",
    ...(typeof origin.until === "number" && { until_ms: origin.until }),
  };
}
