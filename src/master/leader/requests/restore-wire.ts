/** Converts the source of a restore to its message in CreateShard. */
import type { SnapshotSource } from "../../../common/generated/quidditch/data/SnapshotSource.js";
import type { RestoreSource } from "./data-node.js";
import { wireRepository } from "./snapshot-wire.js";

export function wireRestoreSource({ repository, origin }: RestoreSource): SnapshotSource {
  return {
    repository: wireRepository(repository),
    manifest_folder: origin.manifestFolder,
    index_uuid: origin.indexUuid,
    is_latest: origin.until === "latest",
    ...(typeof origin.until === "number" && { until_ms: origin.until }),
  };
}
