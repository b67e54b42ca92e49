/** Formats repositories, policies and snapshots. */
import { posix } from "node:path";

import { counted } from "../../common/base/counted.js";
import type { GetRestoreResponse__Output } from "../../common/generated/quidditch/master/GetRestoreResponse.js";
import type { SnapshotInfo__Output } from "../../common/generated/quidditch/master/SnapshotInfo.js";
import type { SnapshotPolicyInfo__Output } from "../../common/generated/quidditch/master/SnapshotPolicyInfo.js";
import type { SnapshotRetention__Output } from "../../common/generated/quidditch/master/SnapshotRetention.js";
import type { SnapshotShardInfo__Output } from "../../common/generated/quidditch/master/SnapshotShardInfo.js";
import {
  firstNamesText,
  orDash,
  renderTable,
  right,
  shardText,
  sizeText,
  timeText,
} from "../output/table.js";
import { namedIndicesCountMax } from "./limits.js";
import { type Location, namedSchedules } from "./snapshot-arguments.js";

/** Returns the form of the argument LOCATION, without needless slashes. */
export function locationText({ type, settings }: Location): string {
  const { location = "", bucket = "", base_path: path = "" } = settings;
  const text = type === "s3" ? `s3://${posix.join(bucket, path)}` : posix.normalize(location);
  return text.replace(/(?<=.)\/$/, "");
}

export function namesText(names: readonly string[]): string {
  return firstNamesText(names.slice(0, namedIndicesCountMax), names.length);
}

export function failureLines(failures: readonly SnapshotShardInfo__Output[]): string[] {
  return failures.map((shard) => `  ${shardText(shard)}: ${shard.reason}`);
}

export function restoreText(restore: GetRestoreResponse__Output): string {
  const shards = `${restore.successful_shards} of ${counted(restore.total_shards, "shard")}`;
  return `restoring: ${shards} (${restore.percent} %)`;
}

const snapshotColumns = [
  "SNAPSHOT",
  "REPOSITORY",
  "CLUSTER",
  "STATE",
  "STARTED",
  right("SHARDS"),
  right("DOCUMENTS"),
  right("SIZE"),
  "INDICES",
];

export function snapshotTable(snapshots: readonly SnapshotInfo__Output[]): string[] {
  const rows = snapshots.map((snapshot) => [
    snapshot.name,
    snapshot.repository,
    snapshot.is_foreign ? snapshot.cluster_uuid : "this",
    snapshot.state.toLowerCase(),
    timeText(snapshot.started_at_ms),
    `${snapshot.successful_shards}/${snapshot.total_shards}`,
    String(snapshot.documents),
    sizeText(snapshot.total_bytes),
    orDash(namesText(snapshot.indices)),
  ]);
  return renderTable(snapshotColumns, rows);
}

export function policyText({ name, spec }: SnapshotPolicyInfo__Output): string {
  if (spec === null) return `policy ${name}`;
  const { expression = "", timezone = "" } = spec.creation ?? {};
  const [when = "on the schedule"] =
    Object.entries(namedSchedules).find(([, cron]) => cron === expression) ?? [];
  const indices = spec.content?.indices.join(",") ?? "";
  return (
    `policy ${name}${spec.enabled === false ? " (stopped)" : ""}: ` +
    `${["", "*"].includes(indices) ? "all indices" : indices} to ${spec.repository}, ` +
    `${when} (${expression} ${timezone || "UTC"}), keeps ${retentionText(spec.deletion)}`
  );
}

function retentionText(retention: SnapshotRetention__Output | null): string {
  if (retention === null) return "all snapshots";
  const { max_age: maxAge, max_count: maxCount } = retention;
  const what = maxCount === undefined ? "snapshots" : counted(maxCount, "snapshot");
  return maxAge === "" ? what : `${what} for ${maxAge}`;
}

export function contentText(snapshot: SnapshotInfo__Output): string {
  const shards = `${snapshot.successful_shards} of ${counted(snapshot.total_shards, "shard")}`;
  const documents = counted(snapshot.documents, "document");
  return `${snapshot.name}: ${shards}, ${documents}, ${sizeText(snapshot.added_bytes)} added`;
}
