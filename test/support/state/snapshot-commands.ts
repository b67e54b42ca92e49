/** Builds the commands of snapshots, for the repository `backups`. */
import type { IndexRestore } from "../../../src/master/state/commands/index-restore.js";
import type { NodeRegister } from "../../../src/master/state/commands/nodes.js";
import type { RepositorySet } from "../../../src/master/state/commands/repositories.js";
import type { SnapshotPolicySet } from "../../../src/master/state/commands/snapshot-policies.js";
import type {
  SnapshotCreate,
  SnapshotDelete,
} from "../../../src/master/state/commands/snapshots.js";
import { capabilityNames, type ClusterState } from "../../../src/common/model/model.js";
import type { RepositorySpec } from "../../../src/common/model/repository.js";
import type { PolicySpec } from "../../../src/common/model/snapshot-policy.js";
import { indexCreate, nodeRegister } from "./commands.js";
import { StateFixture } from "./state-fixture.js";

const repository = "backups";
const options = { includesGlobalState: true, allowsPartial: false, metadataJson: "" };

/** Returns a cluster with the repository, and the nodes n1 and n2, which support snapshots. */
export function clusterWithRepository(): StateFixture {
  const cluster = new StateFixture();
  cluster.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c", featureVersion: 25 });
  for (const command of [snapshotNode("n1"), snapshotNode("n2"), repositorySet()])
    cluster.ok(command);
  return cluster;
}

export function snapshotNode(nodeId: string, engineKind = "sqlite-1"): NodeRegister {
  const capabilities = capabilityNames.filter((name) => name !== "tls" && name !== "http_address");
  return nodeRegister(nodeId, { engineKind, capabilities });
}

export function repositorySet(overrides: Partial<RepositorySpec> = {}): RepositorySet {
  return {
    kind: "repository.set",
    repository: {
      name: repository,
      location: { type: "fs", path: "backups" },
      isReadOnly: false,
      snapshotBytesPerSecondMax: 0,
      restoreBytesPerSecondMax: 0,
      keepDeletedMs: 600_000,
      settings: { location: "backups" },
      ...overrides,
    },
  };
}

export function policySet(overrides: Partial<PolicySpec> = {}): SnapshotPolicySet {
  const schedule = { cron: "0 1 * * *", timeZone: "UTC" };
  return {
    kind: "snapshotPolicy.set",
    policy: {
      name: "daily",
      description: "",
      isEnabled: true,
      repository,
      indices: [],
      ignoresUnavailable: false,
      ...options,
      dateFormat: "",
      dateTimeZone: "",
      creation: schedule,
      deletion: { ...schedule, countMin: 1, countMax: 7 },
      test: schedule,
      sourceJson: "",
      ...overrides,
    },
  };
}

export function snapshotCreate(state: ClusterState, name: string): SnapshotCreate {
  const snapshot = { repository, name, indices: [{ name: "logs", uuid: "old" }], ...options };
  return { kind: "snapshot.create", snapshot, checkedVersion: state.version };
}

export function snapshotDelete(state: ClusterState, ...ids: string[]): SnapshotDelete {
  const snapshots = ids.map((id) => ({ id, name: `name-${id}` }));
  return { kind: "snapshot.delete", repository, snapshots, checkedVersion: state.version };
}

/** Restores `logs`, with one shard and one replica, from the snapshot with the ID `s1`. */
export function indexRestore(
  state: ClusterState,
  overrides: Partial<IndexRestore> = {},
): IndexRestore {
  return {
    ...indexCreate("logs", { numberOfReplicas: 1 }),
    kind: "index.restore",
    origin: {
      repository,
      snapshotId: "s1",
      snapshotName: "first",
      manifestFolder: "c/snapshots/s1/1-a/",
      indexName: "logs",
      indexUuid: "old",
      until: "latest",
    },
    checkedVersion: state.version,
    engineKind: "sqlite-1",
    createdAtMs: 500,
    ...overrides,
  };
}
