/**
 * Feature versions. A cluster has one feature version, which all its members know. Members must
 * apply a command in the same way, whatever release they run, so a new command, a new field or a
 * changed rule is disabled until the cluster has the right version. A new cluster starts with the
 * newest version that its initial members know. `quidditch-admin upgrade finish` raises it later.
 */
import { exactNumberIn } from "../../common/base/exact-number.js";
import type { ClusterState } from "../../common/model/model.js";
import { rejection, type Rejection } from "./outcome.js";

/**
 * The first version of each feature, such as a command in the log (`token.set`) or a new field.
 * Release 0.1 knows version 1, release 0.2 version 6, release 0.5 version 10, release 0.6
 * version 18, and release 0.7 version 23. Versions 2 to 5 were never released.
 */
export const featureVersions = {
  /** Allocation filters by `_host_ip` and `_publish_ip`. */
  addressFilters: 6,
  /** `shard.noPlace`, and the field `noPlace`, which marks a shard copy as unallocatable. */
  noPlace: 6,
  /** `incarnation` in `node.unregister`, which limits the command to one registration of a node. */
  unregisterOne: 6,
  /**
   * `cluster.move`, and the field `home` of the state, which says where the state is stored (Raft
   * or Kubernetes).
   */
  move: 6,
  /** Capability `tls` of nodes. */
  nodeTls: 6,
  /** `token.set` and `token.delete`. */
  tokens: 6,
  /** `template.set` and `template.delete`. */
  templates: 6,
  /** `index.aliases`, and options of aliases. */
  aliases: 6,
  /** `index.mappings`, and mappings in OpenSearch's format. */
  mappings: 6,
  /** `index.adopt`, which takes over an index with its documents. */
  adoption: 6,
  /** `index.discard`, which deletes dangling shards. */
  discarding: 6,
  /**
   * `replacesActive` in `shard.assign`: an operator replaces active copies with a stale primary.
   */
  replacing: 6,
  /** `cluster.backedUp`, and the list of backups in the state. */
  backups: 7,
  /** Numbers in mappings and templates that JavaScript would round or shorten. */
  exactNumbers: 7,
  /** Empty replicas, which are created together with the first primary of their shard. */
  emptyReplicas: 8,
  /** `index.create` marks new primaries as unallocatable while there is no healthy data node. */
  noPlaceAtCreation: 8,
  /** `rollover` in `index.create`. */
  rollover: 9,
  /**
   * Transient cluster settings that are kept apart from the persistent ones. Older members store
   * them as persistent ones.
   */
  transientSettings: 9,
  /** Spare masters and zones in membership entries, and automatic changes of members. */
  spares: 9,
  /** `index.undelete`, `index.purge`, `index.blocks.delete`, and the capability `index_uuids`. */
  undelete: 10,
  /** History, expiry and revert of cluster settings. */
  settingsHistory: 10,
  /** `cluster.moveStep`, and the field `backendMove`, which records a move and its progress. */
  moveRecord: 11,
  /** Objects of the log on the Kubernetes API that are created before their position is written. */
  reservedObjects: 12,
  /** A cancellation that accepts data loss skips the versions that the lost side may have used. */
  skippedVersions: 13,
  /**
   * Records of absent nodes and of purges, `node.remove`, and `shard.missing`, which tracks the
   * copies of deleted indices.
   */
  absences: 14,
  /** The record of a stopped node keeps its dangling shards, until the node reports them again. */
  absentDangling: 15,
  /** If all copies of a restored shard are away, the one that stays in-sync is the likeliest to return. */
  undeleteOrder: 15,
  /** Longer values of settings, and longer filters of aliases. */
  longValues: 16,
  /**
   * `cluster.blocks.*`, `cluster.max_shards_per_node` and `index.auto_expand_replicas` have an
   * effect. Adds the fields `enforced`, `expandsReplicas`, and `epoch` in `index.settings`.
   */
  protections: 16,
  /** `rollovers` of an index, and `metConditions` in `index.create`. */
  rolloverRecords: 16,
  /** `mappingsOf` in `index.create`, which names an index instead of repeating its mapping. */
  mappingReferences: 17,
  /** `otherIndices` in actions of `index.aliases`, more actions, and more aliases of an index. */
  manyAliases: 17,
  /** `engineKind` of nodes and indices, which keeps all copies of an index on one kind of node. */
  engineKinds: 18,
  /** `node.coordinationCall`, and the fields that allow for Go coordination nodes. */
  coordinationDelays: 18,
  /** `cluster.adopt`, `cluster.adopted`, and the field `adopted` of the state. */
  clusterAdoption: 19,
  /** `replicas`, `rollovers` and shards without a copy in `index.adopt`. */
  wholeAdoption: 19,
  /** `index.reconcile`, and the list of losses in the state. */
  losses: 19,
  /**
   * `name` in `index.undelete`, and the capability `index_records`. The leader finds the copies of a
   * renamed index by its UUID.
   */
  renaming: 19,
  /** `knownTerm` in `shard.assign`: a forced primary outranks all reported copies. */
  forcedTerms: 20,
  /** The capability `disk_format_2`, `formats` of indices, and `index.switchFormat`. */
  diskFormats: 21,
  /** `index.guess`, and the replacement of guessed fields by `index.mappings`. */
  guessedFields: 21,
  /** Repositories, snapshots, their policies, `index.restore`, and the capability `snapshots`. */
  snapshots: 22,
  /** `stream` of indices, `stream.delete`, and the capability `data_streams`. */
  dataStreams: 23,
  /** Lifecycle policies, their commands, and `lifecycle` of indices. */
  lifecyclePolicies: 23,
  /** A copy whose node is lost stays in-sync until `shard.outdated`, or a report of its primary. */
  lostReplicas: 24,
  /** A cancellation that accepts data loss holds the automatic deletions. */
  heldDeletions: 24,
  /** The ID of a repository, `repository.identify`, and the capability `repository_format_2`. */
  repositoryIds: 25,
  /** `wallMs` in the commands for snapshots and their policies. */
  wallTimes: 25,
  /** `snapshotPolicy.set` keeps the time of a policy that it does not change. */
  repeatedPolicies: 25,
  /** Data nodes may write disk format 3. No command changes. */
  diskFormat3: 26,
  /** `httpAddress` of nodes, and the capability `http_address`. */
  httpAddresses: 27,
  /** The roles `shipper` and `writer`, `indices` in `token.set`, and `token.limit`. */
  limitedTokens: 28,
} as const;

export type Feature = keyof typeof featureVersions;

export const featureVersionMax = 28;

export function featureVersionProblem(version: number): string | undefined {
  const what = `feature version ${String(version)}`;
  if (!Number.isSafeInteger(version) || version < 1) return `${what} does not exist`;
  if (version > featureVersionMax) {
    return `${what} is newer than this program, which knows up to ${String(featureVersionMax)}`;
  }
  const isUnreleased = version > 1 && version < featureVersions.move;
  if (!isUnreleased) return undefined;
  return (
    `${what} is from a build that was never released: first start release 0.2 (5eabc74) on all ` +
    "masters, and run `quidditch-admin upgrade finish`"
  );
}

/** While the cluster is being formed, its UUID is empty, and its version is the placeholder 1. */
export type Versioned = Pick<ClusterState, "featureVersion"> &
  Partial<Pick<ClusterState, "clusterUuid">>;

export function isEnabled(state: Pick<ClusterState, "featureVersion">, feature: Feature): boolean {
  return state.featureVersion >= featureVersions[feature];
}

/**
 * Returns a rejection while `feature` is disabled, in which `what` names the rejected operation.
 * While the cluster is being formed, the error code is `no_leader`, so that clients wait and repeat
 * the request.
 */
export function upgradeNeeded(
  state: Versioned,
  feature: Feature,
  what: string,
): Rejection | undefined {
  if (isEnabled(state, feature)) return undefined;
  if (state.clusterUuid === "") return rejection("no_leader", "the cluster is being formed");
  const [needed, actual] = [featureVersions[feature], state.featureVersion];
  const text =
    `${what} needs feature version ${String(needed)}, and the cluster has ${String(actual)}: ` +
    "run `quidditch-admin upgrade finish` once every master runs this release";
  return rejection("wrong_state", text, { feature, featureVersion: actual });
}

/** Returns {@link upgradeNeeded} as a check for the field `since` of a command definition. */
export function introducedBy(
  feature: Feature,
  what: string,
): (state: Versioned) => Rejection | undefined {
  return (state) => upgradeNeeded(state, feature, what);
}

/**
 * Rejects JSON with a number that older releases would round or shorten, such as
 * 1524753829371840599 or 1.0, until the feature `exactNumbers` is enabled.
 */
export function exactNumberProblem(state: Versioned, json: string): Rejection | undefined {
  if (isEnabled(state, "exactNumbers")) return undefined;
  const number = exactNumberIn(json);
  return number && upgradeNeeded(state, "exactNumbers", `the number ${number.text.slice(0, 100)}`);
}

/** The feature that must be enabled before the cluster stores each of these capabilities. */
export const featureByCapability: ReadonlyMap<string, Feature> = new Map([
  ["empty_replicas", "emptyReplicas"],
  ["index_uuids", "undelete"],
  ["index_records", "renaming"],
  ["disk_format_2", "diskFormats"],
  ["snapshots", "snapshots"],
  ["data_streams", "dataStreams"],
  ["repository_format_2", "repositoryIds"],
  ["http_address", "httpAddresses"],
]);

export function isDecodable(
  state: Pick<ClusterState, "featureVersion">,
  capability: string,
): boolean {
  const feature = featureByCapability.get(capability);
  return feature === undefined || isEnabled(state, feature);
}
