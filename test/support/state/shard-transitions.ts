/**
 * Applies each of `events` to a shard with one primary and one replica, in each of `situations`.
 * Describes the outcomes as text, which shard-life.slow.test.ts compares with the expected text.
 * A slot is the number of a copy in its shard. `cluster.ok` applies a command that must succeed.
 */
import type { Assignment } from "../../../src/master/state/commands/shard-assign.js";
import type { Command } from "../../../src/master/state/commands.js";
import type { ShardFailedItem } from "../../../src/master/state/commands/shard-reports.js";
import {
  type ClusterState,
  formerPrimaries,
  moveKey,
  type MoveRecord,
  type ShardCopy,
  type ShardRecord,
} from "../../../src/common/model/model.js";
import { failedItem, indexCreate, nodeOffline } from "./commands.js";
import { StateFixture } from "./state-fixture.js";

const indexName = "logs";
const replicas = 1;
/** The copy that the events "assign" and "move" create. No situation has a copy on n4. */
const newCopy = { nodeId: "n4", allocationId: "new" };

/** Setup of each situation, on the nodes n1 to n5. Slot 0 starts as the primary. */
export const situations: Readonly<Record<string, (cluster: StateFixture) => void>> = {
  created: (cluster) => {
    cluster.ok(indexCreate(indexName, { numberOfReplicas: replicas }));
  },
  "primary initializing": (cluster) => {
    cluster.ok(indexCreate(indexName, { numberOfReplicas: replicas }));
    cluster.assign(indexName, 0, "n1");
  },
  "replica initializing": (cluster) => {
    cluster.ok(indexCreate(indexName, { numberOfReplicas: replicas }));
    cluster.assign(indexName, 0, "n1");
    cluster.start(indexName, 0);
    cluster.assign(indexName, 1, "n2");
  },
  started: (cluster) => {
    cluster.startedIndex(indexName, replicas);
  },
  "primary moving": (cluster) => {
    cluster.startedIndex(indexName, replicas);
    startRelocation(cluster, 0);
  },
  "replica moving": (cluster) => {
    cluster.startedIndex(indexName, replicas);
    startRelocation(cluster, 1);
  },
  "replica lost": (cluster) => {
    cluster.startedIndex(indexName, replicas);
    cluster.ok(nodeOffline("n2"));
  },
  "all lost": loseBothCopies,
  "last copy missing": (cluster) => {
    cluster.startedIndex(indexName, replicas);
    cluster.ok(nodeOffline("n1"));
    cluster.ok(failedReport(cluster, 1, "copy_missing"));
  },
  "stale primary initializing": (cluster) => {
    loseBothCopies(cluster);
    cluster.ok(forcePrimary(cluster, "stalePrimary"));
  },
  "empty primary initializing": (cluster) => {
    loseBothCopies(cluster);
    cluster.ok(forcePrimary(cluster, "emptyPrimary"));
  },
};

/** Builds the command of each event. Some address a slot or a node without a copy. */
const events: Readonly<Record<string, (cluster: StateFixture) => Command>> = {
  "n1 goes offline": () => nodeOffline("n1"),
  "n2 goes offline": () => nodeOffline("n2"),
  "n3 goes offline": () => nodeOffline("n3"),
  "n3 unregisters": () => ({ kind: "node.unregister", nodeId: "n3" }),
  ...perSlot("assign", (cluster, slot) => {
    const source = cluster.shard(indexName).copies[slot]?.role === "primary" ? "empty" : "peer";
    return cluster.assignCommand(indexName, { action: "assign", slot, ...newCopy, source });
  }),
  ...perSlot("start", startedReport),
  ...perSlot("cancel", (cluster, slot) =>
    cluster.assignCommand(indexName, { action: "cancel", slot }),
  ),
  ...perSlot("resume", (cluster, slot) =>
    cluster.assignCommand(indexName, { action: "resume", slot }),
  ),
  ...perSlot("move", (cluster, slot) =>
    cluster.assignCommand(indexName, { action: "relocate", slot, ...newCopy }),
  ),
  ...perSlot("swap", (cluster, slot) =>
    cluster.assignCommand(indexName, { action: "swapPrimary", slot }),
  ),
  ...perSlot("fail", (cluster, slot) => failedReport(cluster, slot, "allocation_failed")),
  ...perSlot("copy missing", (cluster, slot) => failedReport(cluster, slot, "copy_missing")),
  // With "primary_failed", the primary reports that a write to the copy in this slot has failed.
  ...perSlot("write fails on", (cluster, slot) => failedReport(cluster, slot, "primary_failed")),
  "force stale primary": (cluster) => forcePrimary(cluster, "stalePrimary"),
  "force empty primary": (cluster) => forcePrimary(cluster, "emptyPrimary"),
  "set 0 replicas": () => setReplicas(0),
  "set 2 replicas": () => setReplicas(2),
  close: () => ({ kind: "index.state", name: indexName, state: "closed" }),
  delete: () => ({ kind: "index.delete", name: indexName }),
};

/**
 * Returns the initial shard, then one line for each event that changes it. The last lines list the
 * events without an effect ("nothing"), and the rejected events by error code.
 */
export function describeTransitions(situation: string): string {
  const lines: string[] = [];
  const eventsByGroup = new Map<string, string[]>();
  const initialText = shardText(clusterInSituation(situation).shard(indexName));
  for (const [eventName, commandOf] of Object.entries(events)) {
    const cluster = clusterInSituation(situation);
    const text = applyAndDescribe(cluster, commandOf(cluster));
    // Either the whole cluster state is unchanged ("="), or only this shard.
    const isUnchanged = text === "=" || text === `${initialText} | no history`;
    const isRejected = text.startsWith("!");
    if (!isUnchanged && !isRejected) {
      lines.push(`${eventName}: ${text}`);
      continue;
    }
    const group = isUnchanged ? "nothing" : text.slice("! ".length);
    eventsByGroup.set(group, [...(eventsByGroup.get(group) ?? []), eventName]);
  }
  for (const group of ["nothing", "wrong_state", "shard_not_found"]) {
    lines.push(`${group}: ${eventsByGroup.get(group)?.join(", ") ?? "-"}`);
    eventsByGroup.delete(group);
  }
  // The remaining groups are unexpected error codes. Listing them makes the comparison fail.
  return [`initial: ${initialText}`, ...lines, ...eventsByGroup.keys()].join("\n");
}

function clusterInSituation(situation: string): StateFixture {
  const cluster = StateFixture.withNodes(5);
  situations[situation]?.(cluster);
  return cluster;
}

/**
 * Applies a command. Returns "=" if the state is unchanged, "! CODE" for a rejection, or else
 * "SHARD | HISTORY". HISTORY lists the new `MoveRecord`s, which log any change of a copy.
 */
function applyAndDescribe(cluster: StateFixture, command: Command): string {
  const before = cluster.state;
  const { result } = cluster.apply(command);
  const verdict = result.ok ? result.items[0] : result; // An accepted batch may reject its item.
  if (verdict?.ok === false) return `! ${verdict.code}`;
  if (cluster.state === before) return "=";
  const history = historyText(before, cluster.state);
  const index = cluster.state.indices.get(indexName);
  const shard = index?.shards[0];
  if (index === undefined || shard === undefined)
    return `index deleted, ${tombstoneText(cluster.state)} | ${history}`;
  return `${shardText(shard)} | ${history}`;
}

/** Returns one event per slot, such as "start 0". Slot 2 is unused or a relocation target. */
function perSlot(
  eventName: string,
  commandOf: (cluster: StateFixture, slot: number) => Command,
): Record<string, (cluster: StateFixture) => Command> {
  const slots = [0, 1, 2];
  return Object.fromEntries(
    slots.map((slot) => [`${eventName} ${String(slot)}`, (cluster) => commandOf(cluster, slot)]),
  );
}

function loseBothCopies(cluster: StateFixture): void {
  cluster.startedIndex(indexName, replicas);
  cluster.ok(nodeOffline("n1"));
  cluster.ok(nodeOffline("n2"));
}

function startRelocation(cluster: StateFixture, slot: number): void {
  const to = { nodeId: "n3", allocationId: "target" };
  cluster.ok(cluster.assignCommand(indexName, { action: "relocate", slot, ...to }));
}

function forcePrimary(
  cluster: StateFixture,
  action: Extract<Assignment["action"], "stalePrimary" | "emptyPrimary">,
): Command {
  const primary = cluster.shard(indexName).copies.find((copy) => copy.role === "primary");
  const slot = primary?.slot ?? 0;
  const to = { nodeId: "n3", allocationId: "forced" };
  return cluster.assignCommand(indexName, { action, slot, ...to, acceptDataLoss: true });
}

/** Returns the unknown ID "none" if the slot has no copy, or its copy was never assigned. */
function allocationIdIn(cluster: StateFixture, slot: number): string {
  const copy = cluster.shard(indexName).copies.find((other) => other.slot === slot);
  return copy === undefined || copy.allocationId === "" ? "none" : copy.allocationId;
}

function startedReport(cluster: StateFixture, slot: number): Command {
  const { primaryTerm } = cluster.shard(indexName);
  const item = {
    ...cluster.ref(indexName),
    allocationId: allocationIdIn(cluster, slot),
    primaryTerm,
  };
  return { kind: "shard.started", items: [item] };
}

function failedReport(
  cluster: StateFixture,
  slot: number,
  reason: ShardFailedItem["reason"],
): Command {
  const shard = cluster.shard(indexName);
  const primary = shard.copies.find((copy) => copy.role === "primary");
  const reporter = { allocationId: primary?.allocationId ?? "", primaryTerm: shard.primaryTerm };
  const cause = reason === "primary_failed" ? { reason, byPrimary: reporter } : { reason };
  const item = failedItem(cluster.ref(indexName), allocationIdIn(cluster, slot), cause);
  return { kind: "shard.failed", epoch: 0, items: [item] }; // Epoch 0 is valid under any leader.
}

function setReplicas(numberOfReplicas: number): Command {
  return { kind: "index.settings", name: indexName, patch: { numberOfReplicas } };
}

/** Formats a shard. Superseded copies are obsolete ones whose files are not deleted yet. */
function shardText(shard: ShardRecord): string {
  const knownCopies = [...shard.copies, ...formerPrimaries(shard), ...shard.superseded];
  const inSync = shard.inSync.map(
    (id) => knownCopies.find(({ allocationId }) => allocationId === id)?.nodeId ?? "?",
  );
  const superseded = shard.superseded.map(({ nodeId }) => nodeId);
  return [
    shard.copies.map(copyText).join(" "),
    `in-sync ${inSync.sort().join(" ") || "none"}`,
    `term ${String(shard.primaryTerm)}`,
    `superseded ${superseded.join(" ") || "none"}`,
  ].join(" | ");
}

/** Formats slot, role (P or r), state and node: `0P*n1` is a started primary in slot 0 on n1. */
function copyText(copy: ShardCopy): string {
  const role = copy.role === "primary" ? "P" : "r";
  return `${String(copy.slot)}${role}${stateText(copy)}${copy.nodeId}`;
}

/** U is unassigned, I initializing, T a relocation target, * started, and R relocating. */
function stateText(copy: ShardCopy): string {
  switch (copy.state) {
    case "UNASSIGNED":
      return `U[${copy.reason}${copy.failedAttempts > 0 ? ` x${String(copy.failedAttempts)}` : ""}]`;
    case "INITIALIZING": // `relocatesSlot` is -1 unless the copy is a relocation target.
      return copy.relocatesSlot >= 0 ? "T" : `I[${copy.source}]`;
    case "STARTED":
      return "*";
    case "RELOCATING":
      return "R";
  }
}

function historyText(before: ClusterState, after: ClusterState): string {
  const count = after.lastMoveSeq - before.lastMoveSeq;
  const records = Array.from({ length: count }, (_, offset) =>
    after.moves.get(moveKey(before.lastMoveSeq + 1 + offset)),
  );
  const texts = records.map((record) => (record === undefined ? "?" : moveRecordText(record)));
  return texts.join(", ") || "no history";
}

function moveRecordText({ event, fromNode, toNode }: MoveRecord): string {
  return `${event} ${fromNode}>${toNode}`;
}

/** Lists the nodes that still have files of deleted indices. */
function tombstoneText(state: ClusterState): string {
  const holders = state.tombstones
    .sortedValues()
    .flatMap((tombstone) => Object.keys(tombstone.holders));
  return `holders ${holders.join(" ") || "none"}`;
}
