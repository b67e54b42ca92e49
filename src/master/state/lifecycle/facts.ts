/** Collects the inputs of `nextStep` that are in neither the policy nor the record of the index. */
import { writeIndexOf } from "../commands/rollover.js";
import { deleteBlock } from "../draft.js";
import type { Condition } from "../../../common/model/lifecycle-policy.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { filterObjection } from "../nodes/node-attributes.js";
import type { Rejection } from "../outcome.js";
import { rolloverAliasOf, writeAliasOf, writesTo } from "../policies/write-index.js";
import { indexAllocationSettings } from "../settings/allocation-settings.js";
import { deletionBlock } from "../settings/protections.js";
import { clusterSettings, settingValue } from "../../../common/model/settings-table.js";
import { type NodeKind, nodeKindOf } from "./support.js";
import type { IndexSizes } from "./timeline.js";
import { type DeletionHold, deletionHold } from "../settings/held-deletions.js";

export interface ReportedFacts {
  /** Undefined if unknown. */
  readonly sizes: IndexSizes | undefined;
  /** True if the current leader has checked the snapshot of the index, and it still exists. */
  readonly isProven: boolean;
}

export interface Moves {
  /** Copies on nodes that the filters or tiers of the index rule out. */
  readonly misplacedCount: number;
  readonly isMoving: boolean;
}

interface RolloverTarget {
  readonly alias: string;
  /** `replaced` if a newer index gets the documents of the alias. */
  readonly role: "writer" | "replaced" | "none";
}

export interface Facts extends ReportedFacts {
  readonly isEnabled: boolean;
  readonly lateDeleteDelayMs: number;
  readonly nodeKind: NodeKind;
  /** The stream or alias whose write index this is. */
  readonly writeAlias: string | undefined;
  readonly deleteBlock: Rejection | undefined;
  readonly holdAt: (nowMs: number) => DeletionHold | undefined;
  /** Both are functions, because they are slow and few decisions need them. */
  readonly rolloverTarget: () => RolloverTarget | undefined;
  readonly moves: () => Moves;
  /** Conditions on sizes that a preview treats as met. */
  readonly assumed: readonly Condition[];
}

export function factsOf(state: ClusterState, index: IndexRecord, reported: ReportedFacts): Facts {
  return {
    sizes: reported.sizes,
    isProven: reported.isProven,
    isEnabled: settingValue(state.settings, clusterSettings.lifecycleEnabled),
    lateDeleteDelayMs: settingValue(state.settings, clusterSettings.lateDeleteDelay),
    nodeKind: nodeKindOf(state, index),
    writeAlias: writeAliasOf(state, index),
    deleteBlock: deleteBlock(state, index) ?? deletionBlock(state),
    holdAt: (nowMs) => deletionHold(state.settings, nowMs),
    rolloverTarget: () => rolloverTargetOf(state, index),
    moves: () => movesOf(state, index),
    assumed: [],
  };
}

function rolloverTargetOf(state: ClusterState, index: IndexRecord): RolloverTarget | undefined {
  const alias = rolloverAliasOf(state, index);
  if (alias === undefined) return undefined;
  if (writesTo(state, alias, index)) return { alias, role: "writer" };
  const isReplaced =
    index.stream !== undefined ||
    Object.hasOwn(index.rollovers ?? {}, alias) ||
    (writeIndexOf(state, alias)?.createdAtMs ?? -1) >= index.createdAtMs;
  return { alias, role: isReplaced ? "replaced" : "none" };
}

function movesOf(state: ClusterState, index: IndexRecord): Moves {
  const { filters, tiers } = indexAllocationSettings(index.settings);
  const usedAt = tiers.findIndex((tier) => hasHealthyNode(state, index, tier));
  const allowedTiers = usedAt < 0 ? tiers : tiers.slice(0, usedAt + 1);
  const misplaced = index.shards
    .flatMap(({ copies }) => copies)
    .filter((copy) => {
      const node = state.nodes.get(copy.nodeId);
      if (node === undefined || copy.state === "UNASSIGNED") return false;
      const hasOtherTier = tiers.length > 0 && !allowedTiers.includes(node.attributes.storageTier);
      return hasOtherTier || filterObjection(filters, node) !== undefined;
    });
  const isMoving = misplaced.some((copy) => copy.state !== "STARTED");
  return { misplacedCount: misplaced.length, isMoving };
}

function hasHealthyNode({ nodes }: ClusterState, index: IndexRecord, tier: string): boolean {
  return [...nodes.values()].some(
    ({ nodeType, status, engineKind, attributes }) =>
      nodeType === "data" &&
      status === "healthy" &&
      engineKind === index.engineKind &&
      attributes.storageTier === tier,
  );
}
