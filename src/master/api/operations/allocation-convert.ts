/**
 * Converts node intents (an operator's orders, such as a drain), placement decisions and advice on
 * unassigned copies to the messages of the gRPC service AllocationAdmin. Times of the leader's
 * monotonic clock become durations from now, because clients do not have this clock.
 */
import {
  type Change,
  describeChange,
  hypotheticalNodePrefix,
} from "../../placement/explain/changes.js";
import type { Advice } from "../../placement/explain/advice.js";
import type { Decision } from "../../placement/rules/decision.js";
import type { ReportedStats } from "../../placement/view/leader-stats.js";
import { counted } from "../../../common/base/counted.js";
import { invalidField, MasterError } from "../../../common/base/errors.js";
import { commandLine } from "../../../common/base/text.js";
import type {
  ClusterState,
  IndexRecord,
  NodeIntent,
  NodeIntentKind,
  ShardRecord,
} from "../../../common/model/model.js";
import type { AdvisedChange__Output as AdvisedChange } from "../../../common/generated/quidditch/master/AdvisedChange.js";
import type { AllocationAdvice__Output as AllocationAdvice } from "../../../common/generated/quidditch/master/AllocationAdvice.js";
import type { AllocationDecision__Output as AllocationDecision } from "../../../common/generated/quidditch/master/AllocationDecision.js";
import type { NodeIntent__Output as NodeIntentMessage } from "../../../common/generated/quidditch/master/NodeIntent.js";
import type { NodeIntentKind__Output } from "../../../common/generated/quidditch/master/NodeIntentKind.js";
import type { ShardRef } from "../../../common/model/shard-ref.js";
import { indexNotFound } from "./convert.js";
import { cancelCommand, settingCommand } from "../admin-commands.js";
import { shardText } from "../words.js";

const kindNames = {
  drain: "NODE_INTENT_KIND_DRAIN",
  exclude: "NODE_INTENT_KIND_EXCLUDE",
  restart: "NODE_INTENT_KIND_RESTART",
  replace: "NODE_INTENT_KIND_REPLACE",
} as const satisfies Readonly<Record<NodeIntentKind, string>>;

const kinds: readonly NodeIntentKind[] = ["drain", "exclude", "restart", "replace"];

const verdictNames = {
  yes: "ALLOCATION_VERDICT_YES",
  throttle: "ALLOCATION_VERDICT_THROTTLE",
  not_preferred: "ALLOCATION_VERDICT_NOT_PREFERRED",
  no: "ALLOCATION_VERDICT_NO",
} as const satisfies Readonly<Record<Decision["verdict"], string>>;

/** Returns undefined for an unspecified kind, and for one of a later release. */
export function knownIntentKind(name: NodeIntentKind__Output): NodeIntentKind | undefined {
  return kinds.find((kind) => kindNames[kind] === name);
}

export function intentKindOf(name: NodeIntentKind__Output): NodeIntentKind | undefined {
  const found = knownIntentKind(name);
  if (found !== undefined || name === "NODE_INTENT_KIND_UNSPECIFIED") return found;
  throw invalidField("kind", "kind is unknown to this release");
}

export function toIntent(intent: NodeIntent): NodeIntentMessage {
  const hasStartStats = intent.copiesAtStart >= 0;
  return {
    node_id: intent.nodeId,
    kind: kindNames[intent.kind],
    replacement_id: intent.replacementId,
    owner: intent.owner,
    reason: intent.reason,
    since_ms: intent.sinceMs,
    expires_at_ms: intent.expiresAtMs,
    ...(hasStartStats
      ? { copies_at_start: intent.copiesAtStart, bytes_at_start: Math.max(0, intent.bytesAtStart) }
      : {}),
  };
}

/** `decider` names the rule that made the decision, if a single rule did. */
export function toDecision(decision: Decision, nowMs: number, decider = ""): AllocationDecision {
  return {
    code: decision.code,
    verdict: verdictNames[decision.verdict],
    text: decision.text,
    setting: decision.setting ?? "",
    decider,
    ...(decision.atMs === undefined ? {} : { retry_in_ms: spanMs(decision.atMs, nowMs) }),
  };
}

export function toLoad(
  load: NonNullable<ReportedStats["cpuLoad"]>,
): Record<"cpu_percent" | "search_per_sec" | "indexing_per_sec", number> {
  return {
    cpu_percent: load.cpuPercent,
    search_per_sec: load.searchPerSec,
    indexing_per_sec: load.indexingPerSec,
  };
}

export type ShardName = Pick<ShardRef, "indexName" | "shard">;

export function toAdvice(advice: Advice, ref: ShardName, nowMs: number): AllocationAdvice {
  const base = {
    slot: advice.slot,
    text: advice.text,
    why: null,
    changes: [],
    node_id: "",
    missing_nodes: [],
  };
  switch (advice.kind) {
    case "nothing_to_do":
      return { ...base, kind: "KIND_NOTHING_TO_DO" };
    case "will_be_assigned": {
      const { atMs } = advice;
      const when = atMs === undefined ? {} : { in_ms: spanMs(atMs, nowMs) };
      return {
        ...base,
        kind: "KIND_WILL_BE_ASSIGNED",
        why: toDecision(advice.why, nowMs),
        ...when,
      };
    }
    case "fix":
      return {
        ...base,
        text: fixText(advice, ref),
        kind: "KIND_FIX",
        why: toDecision(advice.why, nowMs),
        changes: advice.changes.map((change) => toAdvisedChange(change, ref, advice.why)),
        node_id: advice.nodeId,
      };
    case "cannot":
      return {
        ...base,
        kind: "KIND_CANNOT",
        why: toDecision(advice.why, nowMs),
        missing_nodes: [...advice.missingNodes],
      };
  }
}

export function spanMs(atMs: number, nowMs: number): number {
  return Number.isFinite(atMs) ? Math.max(0, Math.ceil(atMs - nowMs)) : 0;
}

function toAdvisedChange(change: Change, ref: ShardName, why: Decision): AdvisedChange {
  const details = Object.entries(change).flatMap(([name, value]): [string, string][] => {
    if (name === "kind" || value === undefined || value === null) return [];
    const text = typeof value === "object" ? JSON.stringify(value) : String(value);
    return [[name.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`), text]];
  });
  return {
    kind: change.kind,
    details: Object.fromEntries(details),
    text: changeText(change, ref, why),
    command: commandLineOf(change, ref),
  };
}

function fixText({ text, changes, why }: Extract<Advice, { kind: "fix" }>, ref: ShardName): string {
  return changes.reduce(
    (all, one) => all.replace(describeChange(one, ref.indexName), () => changeText(one, ref, why)),
    text,
  );
}

/**
 * A change of the kind `return_node` normally advises starting a node. A node that has refused the
 * shard is already running, so in that case the text advises reading its log.
 */
function changeText(change: Change, { indexName }: ShardName, why: Decision): string {
  const isRefusal =
    change.kind === "return_node" &&
    why.code === "refused" &&
    why.text.startsWith(`${change.nodeId} `);
  if (!isRefusal) return describeChange(change, indexName);
  return (
    `read the reason in the log of data node [${change.nodeId}], fix the cause, and ` +
    "restart the node or wait for the next attempt"
  );
}

function indexSettingCommand(
  { key, to }: Extract<Change, { kind: "setting" }>,
  ref: ShardName,
): string {
  return commandLine`index settings ${ref.indexName} ${key}=${to ?? ""}`;
}

/** Arguments for `quidditch-admin`, or empty if no command makes the change. */
function commandLineOf(change: Change, ref: ShardName): string {
  switch (change.kind) {
    case "retry":
      return commandLine`shard retry ${ref.indexName} ${ref.shard}`;
    case "clear_intent":
      return cancelCommand({ kind: change.intent, nodeId: change.nodeId });
    case "setting":
      return change.scope === "index"
        ? indexSettingCommand(change, ref)
        : settingCommand(change.key, change.to);
    case "replicas":
      return commandLine`index settings ${ref.indexName} index.number_of_replicas=${change.to}`;
    case "accept_data_loss": {
      const { action, nodeId } = change;
      const verb = action === "stalePrimary" ? "allocate-stale-primary" : "allocate-empty-primary";
      // The operator must add this node first, and chooses its ID.
      const target = nodeId.startsWith(hypotheticalNodePrefix) ? "NEW_NODE" : nodeId;
      return commandLine`shard ${verb} ${ref.indexName} ${ref.shard} ${target} --accept-data-loss`;
    }
    // The dry run names the documents that only these shards have.
    case "resolve_dangling":
      return commandLine`index discard ${ref.indexName} ${change.nodeId} --dry-run`;
    case "raise_max_shards":
    case "add_labels":
    case "free_disk":
    case "return_node":
    case "add_node":
      return "";
  }
}

export function requireShard(
  indices: ClusterState["indices"],
  ref: ShardName,
): { readonly index: IndexRecord; readonly shard: ShardRecord } {
  const index = indices.get(ref.indexName);
  if (index === undefined) throw indexNotFound(ref.indexName);
  const shard = index.shards[ref.shard];
  if (shard !== undefined) return { index, shard };
  const count = counted(index.shards.length, "shard");
  const text = `${shardText(ref.indexName, ref.shard)} not found: the index has ${count}`;
  throw new MasterError("shard_not_found", text, { index: ref.indexName, shard: ref.shard });
}
