/** One record for each placement rule. rule.ts describes the fields. */
import {
  clusterSettings as cluster,
  indexSettings as ofIndex,
} from "../../../common/model/settings-table.js";
import {
  decideAllowRebalance,
  decideDelayed,
  decideEnable,
  decideRebalanceActive,
  decideRebalanceEnable,
  decideRecoverable,
  decideRetry,
} from "./copy.js";
import { decideCoordinationDelay } from "./coordination.js";
import {
  decideDisk,
  decideDiskRemain,
  decideMaxShards,
  decideNodeCpuLoad,
  decideShardsPerNode,
  decideShardsPerNodeRemain,
} from "./capacity.js";
import type { DeciderCode, Decision, NodeQuestion, RuleCodes, RuleName } from "./decision.js";
import {
  decideEngineKind,
  decideFilter,
  decideStorageTier,
  decideStorageTierRemain,
} from "./node-selection.js";
import {
  decideCapabilities,
  decideNodeIntent,
  decideNodeIntentRemain,
  decideNodeStatus,
  decideNodeVersion,
  decideRefused,
  decideStaleFiles,
} from "./node-state.js";
import type { Reason, Rule } from "./rule.js";
import { decideAwareness, decideIndexSpread, decideSameShard } from "./spread.js";
import {
  decideConcurrentRebalance,
  decideThrottle,
  decideThrottleBalance,
  decideUnfencedNodeDelay,
} from "./throttle.js";

const throttled: Reason = { kind: "policy", remedy: "raiseThrottle", rank: 5 };

/** In the order of the checks. Fast rules come first, because a check stops at the first `no`. */
export const rules: { readonly [Name in RuleName]: Rule<RuleCodes[Name]> } = {
  recoverable: {
    settings: [],
    openSearchName: undefined,
    canAllocate: decideRecoverable,
    planner: "checks",
    reasons: {
      no_valid_copy: { kind: "policy", remedy: "returnHolder", rank: 5 },
      primary_inactive: { kind: "policy", remedy: "none", rank: 5 },
    },
  },
  node_status: {
    settings: [],
    openSearchName: undefined,
    canPlace: decideNodeStatus,
    canRemain: undefined,
    planner: "checks",
    reasons: {
      node_status: { kind: "mandatory", remedy: "returnNode", rank: 5 },
      node_not_reported: { kind: "mandatory", remedy: "none", rank: 5, isTemporary: () => true },
    },
  },
  same_shard: {
    settings: [cluster.sameShardHost],
    openSearchName: "same_shard",
    canPlace: decideSameShard,
    canRemain: undefined,
    planner: "checks",
    reasons: {
      same_shard: { kind: "mandatory", remedy: "none", rank: 7, isTemporary: isShardLeaving },
      same_host: { kind: "policy", remedy: "switchOn", rank: 5 },
    },
  },
  engine_kind: {
    settings: [],
    openSearchName: undefined,
    canPlace: decideEngineKind,
    canRemain: undefined,
    planner: "checks",
    reasons: {
      engine_kind: { kind: "mandatory", remedy: "none", rank: 6 },
      disk_format: { kind: "mandatory", remedy: "none", rank: 6 },
    },
  },
  enable: {
    settings: [cluster.allocationEnable, ofIndex.allocationEnable],
    openSearchName: "enable",
    canAllocate: decideEnable,
    canPlace: decideEnable,
    canRemain: undefined,
    planner: "checks",
    reasons: { allocation_disabled: { kind: "policy", remedy: "switchOn", rank: 5 } },
  },
  retry: {
    settings: [ofIndex.maxRetries],
    openSearchName: "max_retry",
    canAllocate: decideRetry,
    planner: "ignores",
    reasons: {
      retry_backoff: { kind: "delay", remedy: "retry", rank: 5 },
      retry_limit: { kind: "delay", remedy: "retry", rank: 5 },
    },
  },
  delayed: {
    settings: [cluster.massLossDelay, ofIndex.delayedTimeout],
    openSearchName: undefined,
    canAllocate: decideDelayed,
    planner: "checks",
    reasons: { delayed: { kind: "delay", remedy: "clearIntents", rank: 5 } },
  },
  node_intent: {
    settings: [],
    openSearchName: undefined,
    canPlace: decideNodeIntent,
    canRemain: decideNodeIntentRemain,
    planner: "checks",
    reasons: {
      node_drain: { kind: "policy", remedy: "clearIntents", rank: 5 },
      node_exclude: { kind: "policy", remedy: "clearIntents", rank: 5 },
      node_restart: { kind: "policy", remedy: "clearIntents", rank: 5 },
      node_replace: { kind: "policy", remedy: "clearIntents", rank: 5 },
    },
  },
  capabilities: {
    settings: [],
    openSearchName: undefined,
    canPlace: decideCapabilities,
    canRemain: undefined,
    planner: "checks",
    reasons: {
      no_peer_recovery: { kind: "policy", remedy: "none", rank: 0 },
      no_snapshots: { kind: "policy", remedy: "none", rank: 5 },
    },
  },
  node_version: {
    settings: [],
    openSearchName: "node_version",
    canPlace: decideNodeVersion,
    canRemain: undefined,
    planner: "checks",
    reasons: { node_version: { kind: "policy", remedy: "none", rank: 5 } },
  },
  storage_tier: {
    settings: [ofIndex.tierPreference],
    openSearchName: "filter",
    canPlace: decideStorageTier,
    canRemain: decideStorageTierRemain,
    planner: "checks",
    reasons: { storage_tier: { kind: "policy", remedy: "changeTier", rank: 4 } },
  },
  filter: {
    settings: [],
    openSearchName: "filter",
    canPlace: decideFilter,
    canRemain: decideFilter,
    planner: "checks",
    reasons: { filter: { kind: "policy", remedy: "changeFilter", rank: 5 } },
  },
  max_shards: {
    settings: [],
    openSearchName: "shards_limit",
    canPlace: decideMaxShards,
    canRemain: undefined,
    planner: "checks",
    reasons: {
      max_shards: {
        kind: "capacity",
        remedy: "raiseMaxShards",
        rank: 3,
        isTemporary: isAnyLeaving,
      },
    },
  },
  shards_per_node: {
    settings: [cluster.totalShardsPerNode, ofIndex.totalShardsPerNode],
    openSearchName: "shards_limit",
    canPlace: decideShardsPerNode,
    canRemain: decideShardsPerNodeRemain,
    planner: "checks",
    reasons: {
      total_shards_per_node: {
        kind: "capacity",
        remedy: "raiseShardLimit",
        rank: 5,
        isTemporary: isCountedLeaving,
      },
    },
  },
  stale_files: {
    settings: [],
    openSearchName: undefined,
    canPlace: decideStaleFiles,
    canRemain: undefined,
    planner: "checks",
    reasons: { stale_files: { kind: "policy", remedy: "resolveDangling", rank: 1 } },
  },
  refused: {
    settings: [],
    openSearchName: "max_retry",
    canPlace: decideRefused,
    canRemain: undefined,
    planner: "checks",
    reasons: { refused: { kind: "mandatory", remedy: "returnNode", rank: 2 } },
  },
  awareness: {
    settings: [cluster.awarenessAttributes],
    openSearchName: "awareness",
    canPlace: decideAwareness,
    canRemain: decideAwareness,
    planner: "checks",
    reasons: { awareness: { kind: "policy", remedy: "relaxAwareness", rank: 5 } },
  },
  disk_watermark: {
    settings: [cluster.diskThresholdEnabled, cluster.diskLow, cluster.diskHigh, cluster.diskFlood],
    openSearchName: "disk_threshold",
    canPlace: decideDisk,
    canRemain: decideDiskRemain,
    planner: "checks",
    reasons: {
      disk_low_watermark: {
        kind: "capacity",
        remedy: "relieveDisk",
        rank: 5,
        isTemporary: () => false,
      },
      disk_high_watermark: { kind: "policy", remedy: "relieveDisk", rank: 5 },
    },
  },
  coordination_delay: {
    settings: [cluster.coordinationDelays],
    openSearchName: undefined,
    canPlace: decideCoordinationDelay,
    planner: "ignores",
    reasons: { coordination_delay: { kind: "policy", remedy: "none", rank: 5 } },
  },
  held_back: {
    settings: [],
    openSearchName: "throttling",
    canPlace: decideUnfencedNodeDelay,
    planner: "ignores",
    reasons: { held_back: { kind: "mandatory", remedy: "none", rank: 5 } },
  },
  throttle: {
    settings: [
      cluster.clusterConcurrentRecoveries,
      cluster.nodeRecoveries,
      cluster.nodeIncomingRecoveries,
      cluster.nodeOutgoingRecoveries,
      cluster.nodeInitialPrimaries,
    ],
    openSearchName: "throttling",
    canPlace: decideThrottle,
    canBalanceTo: decideThrottleBalance,
    planner: "ignores",
    reasons: { throttled },
  },
  index_spread: {
    settings: [],
    openSearchName: "load_awareness",
    canPlace: decideIndexSpread,
    canRemain: undefined,
    planner: "checks",
    reasons: { index_spread: { kind: "policy", remedy: "none", rank: 5 } },
  },
  node_heat: {
    settings: [],
    openSearchName: "load_awareness",
    canPlace: decideNodeCpuLoad,
    canRemain: undefined,
    planner: "checks",
    reasons: { node_heat: { kind: "policy", remedy: "none", rank: 5 } },
  },
  rebalance_enable: {
    settings: [cluster.rebalanceEnable, ofIndex.rebalanceEnable],
    openSearchName: "enable",
    canRebalance: decideRebalanceEnable,
    planner: "checks",
    reasons: { rebalance_disabled: { kind: "policy", remedy: "none", rank: 5 } },
  },
  rebalance_active: {
    settings: [],
    openSearchName: "rebalance_only_when_active",
    canRebalance: decideRebalanceActive,
    planner: "checks",
    reasons: { shard_not_active: { kind: "policy", remedy: "none", rank: 5 } },
  },
  allow_rebalance: {
    settings: [cluster.allowRebalance],
    openSearchName: "cluster_rebalance",
    canRebalance: decideAllowRebalance,
    planner: "checks",
    reasons: { rebalance_not_allowed: { kind: "policy", remedy: "none", rank: 5 } },
  },
  concurrent_rebalance: {
    settings: [cluster.clusterConcurrentRebalance],
    openSearchName: "concurrent_rebalance",
    canRebalance: decideConcurrentRebalance,
    planner: "ignores",
    reasons: { throttled },
  },
};

const reasons = new Map(
  Object.values(rules).flatMap((rule) => Object.entries<Reason>(rule.reasons)),
);
const otherReason: Reason = { kind: "policy", remedy: "none", rank: 5 };

export function reasonOf(code: DeciderCode): Reason {
  return reasons.get(code) ?? otherReason;
}

function isShardLeaving({ view, node, key }: NodeQuestion): boolean {
  return view.load(node.nodeId).leaving.has(key);
}

function isAnyLeaving({ view, node }: NodeQuestion): boolean {
  return view.load(node.nodeId).leaving.size > 0;
}

/** True if a copy that counts against the exceeded limit is leaving the node. */
function isCountedLeaving(question: NodeQuestion, { setting }: Decision): boolean {
  if (setting !== ofIndex.totalShardsPerNode.key) return isAnyLeaving(question);
  const { view, node, index } = question;
  const indexLoad = view.load(node.nodeId).indices.get(index.name);
  return indexLoad !== undefined && indexLoad.held > indexLoad.copies;
}
