/**
 * Builds the `status` of a QuidditchIndex: the state of its index, and the result for its `spec`.
 */
import { shellWord } from "../../../common/base/text.js";
import { indexHealth, whyUnassigned } from "../../state/health.js";
import { replicaWarnings } from "../../state/indices/allocation-forecast.js";
import { assert } from "../../../common/base/assert.js";
import { counted } from "../../../common/base/counted.js";
import { sortedStrings } from "../../../common/base/sorted.js";
import {
  isActive,
  primaryOf,
  type ClusterState,
  type IndexRecord,
} from "../../../common/model/model.js";
import { conditionsOf, type Finding } from "./kube-object.js";
import type { IndexObject, IndexObjectState, IndexStatus, ListedCopy } from "./index-object.js";
import { limits } from "./limits.js";

/**
 * Result of applying the spec, where "InForce" means that the index matches the spec, and
 * "Elsewhere" means that the index was changed or deleted through an API other than Kubernetes.
 */
export interface SpecResult {
  readonly reason: "InForce" | "Pending" | "Refused" | "ChangedElsewhere" | "DeletedElsewhere";
  readonly message: string;
}

export interface StatusSources {
  readonly indexName: string;
  readonly index: IndexRecord | undefined;
  readonly state: ClusterState;
  /** Undefined for a view: an object that the leader has created only to show an index. */
  readonly outcome: SpecResult | undefined;
  readonly wallMs: number;
}

export function indexStatusOf(object: IndexObject, sources: StatusSources): IndexStatus {
  const { indexName, index, outcome, wallMs } = sources;
  const generation = object.metadata.generation ?? 0;
  const state = stateOf(index, outcome);
  const findings = [readinessOf(sources, state), ...syncedConditionOf(outcome)].map((finding) => ({
    ...finding,
    message: finding.message.slice(0, limits.messageLengthMax),
    observedGeneration: generation,
  }));
  return {
    observedGeneration: generation,
    index: indexName,
    ...acceptedOf(object, index, outcome),
    state,
    message:
      findings.find(({ status }) => status !== "True")?.message ?? replicasMessageOf(sources),
    ...(index === undefined ? {} : shardStatusOf(index)),
    conditions: conditionsOf(object.status?.conditions, findings, wallMs),
  };
}

/** Returns the UUID of the index of this object, and the setting names of the last applied spec. */
function acceptedOf(
  { spec, status }: IndexObject,
  index: IndexRecord | undefined,
  outcome: SpecResult | undefined,
): Pick<IndexStatus, "uuid" | "givenSettings"> {
  if (outcome === undefined) return index === undefined ? {} : { uuid: index.uuid };
  switch (outcome.reason) {
    case "InForce":
      assert(index !== undefined, "an index that matches its spec exists");
      return { uuid: index.uuid, givenSettings: sortedStrings(Object.keys(spec.settings ?? {})) };
    case "Pending":
      return {};
    case "Refused":
    case "ChangedElsewhere":
    case "DeletedElsewhere": {
      const { uuid, givenSettings } = status ?? {};
      return {
        ...(uuid === undefined ? {} : { uuid }),
        ...(givenSettings === undefined ? {} : { givenSettings }),
      };
    }
  }
}

type ConditionDraft = Omit<Finding, "observedGeneration">;

function stateOf(
  index: IndexRecord | undefined,
  outcome: SpecResult | undefined,
): IndexObjectState {
  if (outcome?.reason === "Refused" || outcome?.reason === "DeletedElsewhere") return "ERROR";
  const isCreated = index?.shards.every(({ everStarted }) => everStarted) === true;
  return isCreated ? "ACTIVE" : "CREATING";
}

function readinessOf({ index, outcome }: StatusSources, state: IndexObjectState): ConditionDraft {
  const type = "Ready";
  if (outcome !== undefined && state === "ERROR") return { type, status: "False", ...outcome };
  if (index === undefined) {
    return { type, status: "False", reason: "Creating", message: "the index is being created" };
  }
  const waiting = index.shards.filter((shard) => {
    const primary = primaryOf(shard);
    return primary === undefined || !isActive(primary);
  });
  const [first] = waiting;
  if (first === undefined) {
    const message = "every shard has an active primary";
    return { type, status: "True", reason: "PrimariesActive", message };
  }
  const primary = primaryOf(first);
  const why = primary?.state === "UNASSIGNED" ? whyUnassigned(primary) : "";
  const message =
    `${waiting.length} of ${index.shards.length} shards have no active primary` +
    (why === "" ? "" : `; shard ${first.number}: ${why}`);
  const reason = state === "CREATING" ? "Creating" : "PrimariesMissing";
  return { type, status: "False", reason, message };
}

/** Says how many replicas have no node, and why. Empty if all have one. */
function replicasMessageOf({ index, state }: StatusSources): string {
  if (index === undefined) return "";
  const unassigned = index.shards.flatMap(({ number, copies }) =>
    copies.flatMap((copy) => (copy.state === "UNASSIGNED" ? [{ number, copy }] : [])),
  );
  if (unassigned.length === 0) return "";
  const failed = unassigned.find(({ copy }) => copy.detail !== "");
  const why =
    replicaWarnings(state, index)[0] ??
    (failed === undefined ? "" : `shard ${failed.number}: ${failed.copy.detail}; `) +
      `for details: quidditch-admin shard explain ${shellWord(index.name)}`;
  const all = counted(index.shards.length * index.settings.numberOfReplicas, "replica");
  return `${unassigned.length} of ${all} unassigned; ${why}`.slice(0, limits.messageLengthMax);
}

function syncedConditionOf(outcome: SpecResult | undefined): ConditionDraft[] {
  if (outcome === undefined) return [];
  const { reason, message } = outcome;
  const status = reason === "InForce" ? "True" : reason === "Pending" ? "Unknown" : "False";
  return [{ type: "Synced", status, reason, message }];
}

function shardStatusOf(index: IndexRecord): Partial<IndexStatus> {
  const { status, activeShards, totalShards } = indexHealth(index);
  const { numberOfShards: shards, numberOfReplicas: replicas } = index.settings;
  const copies = copiesOf(index);
  const unlisted = copies.length - limits.listedCopiesCountMax;
  return {
    health: status === "GREEN" ? "green" : status === "YELLOW" ? "yellow" : "red",
    shards,
    replicas,
    active: `${activeShards}/${totalShards}`,
    shardAllocations: copies.slice(0, limits.listedCopiesCountMax),
    ...(unlisted > 0 ? { unlistedCopies: unlisted } : {}),
  };
}

/** Lists all shard copies, with the unstarted ones first if the status cannot show them all. */
function copiesOf({ shards }: IndexRecord): ListedCopy[] {
  const copies = shards.flatMap(({ number: shardId, copies: all }) =>
    all.map(({ nodeId, state, role }) => ({
      // In the cluster state, an unassigned copy keeps the ID of its last node, but the status
      // shows no node for it.
      nodeId: state === "UNASSIGNED" ? "" : nodeId,
      shardId,
      state,
      isPrimary: role === "primary",
    })),
  );
  if (copies.length <= limits.listedCopiesCountMax) return copies;
  const isStarted = ({ state }: ListedCopy): boolean => state === "STARTED";
  return [...copies.filter((copy) => !isStarted(copy)), ...copies.filter(isStarted)];
}
