/**
 * Lists the situations of a shard with two copies, and all events in them. Each outcome is one line
 * of text, for tables of the whole life cycle.
 */
import type { Assignment } from "../../../src/state/commands/shard-assign.js";
import type { Command } from "../../../src/state/commands.js";
import type { ShardFailedItem } from "../../../src/state/commands/shard-reports.js";
import {
  type ClusterState,
  formerPrimaries,
  moveKey,
  type MoveRecord,
  type ShardCopy,
  type ShardRecord,
} from "../../../src/state/model/model.js";
import { failedItem, indexCreate, nodeOffline } from "./commands.js";
import { StateFixture } from "./state-fixture.js";

const name = "logs";

/** Setup of each situation, on the nodes n1 to n5. */
export const situations: Readonly<Record<string, (cluster: StateFixture) => void>> = {
  created: (cluster) => {
    cluster.ok(indexCreate(name, { numberOfReplicas: 1 }));
  },
  "primary initializing": (cluster) => {
    cluster.ok(indexCreate(name, { numberOfReplicas: 1 }));
    cluster.assign(name, 0, "n1");
  },
  "replica initializing": (cluster) => {
    cluster.ok(indexCreate(name, { numberOfReplicas: 1 }));
    cluster.assign(name, 0, "n1");
    cluster.start(name, 0);
    cluster.assign(name, 1, "n2");
  },
  started: (cluster) => {
    cluster.startedIndex(name, 1);
  },
  "primary moving": (cluster) => {
    cluster.startedIndex(name, 1);
    move(cluster, 0);
  },
  "replica moving": (cluster) => {
    cluster.startedIndex(name, 1);
    move(cluster, 1);
  },
  "replica lost": (cluster) => {
    cluster.startedIndex(name, 1);
    cluster.ok(nodeOffline("n2"));
  },
  "all lost": (cluster) => {
    cluster.startedIndex(name, 1);
    cluster.ok(nodeOffline("n1"));
    cluster.ok(nodeOffline("n2"));
  },
  "last copy missing": (cluster) => {
    cluster.startedIndex(name, 1);
    cluster.ok(nodeOffline("n1"));
    cluster.ok(failed(cluster, 1, "copy_missing"));
  },
  "stale primary initializing": (cluster) => {
    cluster.startedIndex(name, 1);
    cluster.ok(nodeOffline("n1"));
    cluster.ok(nodeOffline("n2"));
    cluster.ok(forced(cluster, "stalePrimary"));
  },
  "empty primary initializing": (cluster) => {
    cluster.startedIndex(name, 1);
    cluster.ok(nodeOffline("n1"));
    cluster.ok(nodeOffline("n2"));
    cluster.ok(forced(cluster, "emptyPrimary"));
  },
};

/** All events, including those for slots and nodes that do not exist. */
const happenings: Readonly<Record<string, (cluster: StateFixture) => Command>> = {
  "n1 is lost": () => nodeOffline("n1"),
  "n2 is lost": () => nodeOffline("n2"),
  "n3 is lost": () => nodeOffline("n3"),
  "n3 leaves": () => ({ kind: "node.unregister", nodeId: "n3" }),
  ...perSlot("assign", (cluster, slot) => {
    const source = cluster.shard(name).copies[slot]?.role === "primary" ? "empty" : "peer";
    return decided(cluster, { action: "assign", slot, ...place(), source });
  }),
  ...perSlot("start", started),
  ...perSlot("cancel", (cluster, slot) => decided(cluster, { action: "cancel", slot })),
  ...perSlot("resume", (cluster, slot) => decided(cluster, { action: "resume", slot })),
  ...perSlot("move", (cluster, slot) => decided(cluster, { action: "relocate", slot, ...place() })),
  ...perSlot("swap", (cluster, slot) => decided(cluster, { action: "swapPrimary", slot })),
  ...perSlot("fail", (cluster, slot) => failed(cluster, slot, "allocation_failed")),
  ...perSlot("miss", (cluster, slot) => failed(cluster, slot, "copy_missing")),
  ...perSlot("write fails on", (cluster, slot) => failed(cluster, slot, "primary_failed")),
  "stale primary": (cluster) => forced(cluster, "stalePrimary"),
  "empty primary": (cluster) => forced(cluster, "emptyPrimary"),
  "no replica": () => replicas(0),
  "two replicas": () => replicas(2),
  close: () => ({ kind: "index.state", name, state: "closed" }),
  delete: () => ({ kind: "index.delete", name }),
};

/** Describes all events in a situation: one line for each with an effect, and the rest together. */
export function lifeIn(situation: string): string {
  const lines: string[] = [];
  const rest = new Map<string, string[]>();
  const cluster = inSituation(situation);
  const still = shardText(cluster.shard(name));
  for (const [what, make] of Object.entries(happenings)) {
    const again = inSituation(situation);
    const came = outcome(again, make(again));
    const isStill = came === "=" || came === `${still} | no step`;
    const group = isStill ? "nothing" : came.startsWith("!") ? came.slice(2) : undefined;
    if (group === undefined) lines.push(`${what}: ${came}`);
    else rest.set(group, [...(rest.get(group) ?? []), what]);
  }
  for (const group of ["nothing", "wrong_state", "shard_not_found"]) {
    lines.push(`${group}: ${rest.get(group)?.join(", ") ?? "-"}`);
    rest.delete(group);
  }
  return [`is: ${still}`, ...lines, ...rest.keys()].join("\n");
}

/** A cluster in one of the situations. */
function inSituation(situation: string): StateFixture {
  const cluster = StateFixture.withNodes(5);
  situations[situation]?.(cluster);
  return cluster;
}

/**
 * Describes the shard after a command: copies, nodes of the in-sync set, term, superseded copies
 * and steps. Returns "=" if nothing changed, or the code of the rejection.
 */
function outcome(cluster: StateFixture, command: Command): string {
  const before = cluster.state;
  const { result } = cluster.apply(command);
  const item = result.ok ? result.items[0] : result;
  if (item?.ok === false) return `! ${item.code}`;
  if (cluster.state === before) return "=";
  const steps = stepsSince(before, cluster.state);
  const index = cluster.state.indices.get(name);
  const shard = index?.shards[0];
  if (index === undefined || shard === undefined)
    return `gone, ${graves(cluster.state)} | ${steps}`;
  return `${shardText(shard)} | ${steps}`;
}

function perSlot(
  what: string,
  make: (cluster: StateFixture, slot: number) => Command,
): Record<string, (cluster: StateFixture) => Command> {
  const slots = [0, 1, 2];
  return Object.fromEntries(
    slots.map((slot) => [`${what} ${String(slot)}`, (cluster) => make(cluster, slot)]),
  );
}

function place(): { readonly nodeId: string; readonly allocationId: string } {
  return { nodeId: "n4", allocationId: "new" };
}

function move(cluster: StateFixture, slot: number): void {
  const to = { nodeId: "n3", allocationId: "target" };
  cluster.ok(cluster.decide(name, { action: "relocate", slot, ...to }));
}

function decided(cluster: StateFixture, decision: Parameters<StateFixture["decide"]>[1]): Command {
  return cluster.decide(name, decision);
}

function forced(
  cluster: StateFixture,
  action: Extract<Assignment["action"], "stalePrimary" | "emptyPrimary">,
): Command {
  const primary = cluster.shard(name).copies.find((copy) => copy.role === "primary");
  const to = { nodeId: "n3", allocationId: "forced" };
  return cluster.decide(name, { action, slot: primary?.slot ?? 0, ...to, acceptDataLoss: true });
}

function idIn(cluster: StateFixture, slot: number): string {
  const copy = cluster.shard(name).copies.find((one) => one.slot === slot);
  return copy === undefined || copy.allocationId === "" ? "none" : copy.allocationId;
}

function started(cluster: StateFixture, slot: number): Command {
  const { primaryTerm } = cluster.shard(name);
  const item = { ...cluster.ref(name), allocationId: idIn(cluster, slot), primaryTerm };
  return { kind: "shard.started", items: [item] };
}

function failed(cluster: StateFixture, slot: number, reason: ShardFailedItem["reason"]): Command {
  const shard = cluster.shard(name);
  const primary = shard.copies.find((copy) => copy.role === "primary");
  const by = { allocationId: primary?.allocationId ?? "", primaryTerm: shard.primaryTerm };
  const item = failedItem(cluster.ref(name), idIn(cluster, slot), {
    reason,
    ...(reason === "primary_failed" ? { byPrimary: by } : {}),
  });
  return { kind: "shard.failed", epoch: 0, items: [item] };
}

function replicas(numberOfReplicas: number): Command {
  return { kind: "index.settings", name, patch: { numberOfReplicas } };
}

function shardText(shard: ShardRecord): string {
  const places = [...shard.copies, ...formerPrimaries(shard), ...shard.superseded];
  const inSync = shard.inSync.map(
    (id) => places.find(({ allocationId }) => allocationId === id)?.nodeId ?? "?",
  );
  const superseded = shard.superseded.map(({ nodeId }) => nodeId);
  return [
    shard.copies.map(copyText).join(" "),
    `in-sync ${inSync.sort().join(" ") || "none"}`,
    `term ${String(shard.primaryTerm)}`,
    `superseded ${superseded.join(" ") || "none"}`,
  ].join(" | ");
}

/** `0P*n1` is a started primary; U unassigned, I initializing, T a target, R relocating. */
function copyText(copy: ShardCopy): string {
  const role = copy.role === "primary" ? "P" : "r";
  return `${String(copy.slot)}${role}${stateText(copy)}${copy.nodeId}`;
}

function stateText(copy: ShardCopy): string {
  switch (copy.state) {
    case "UNASSIGNED":
      return `U[${copy.reason}${copy.failedAttempts > 0 ? ` x${String(copy.failedAttempts)}` : ""}]`;
    case "INITIALIZING":
      return copy.relocatesSlot >= 0 ? "T" : `I[${copy.source}]`;
    case "STARTED":
      return "*";
    case "RELOCATING":
      return "R";
  }
}

function stepsSince(before: ClusterState, after: ClusterState): string {
  const count = after.lastMoveSeq - before.lastMoveSeq;
  const records = Array.from({ length: count }, (_, at) =>
    after.moves.get(moveKey(before.lastMoveSeq + 1 + at)),
  );
  const steps = records.map((record) => (record === undefined ? "?" : stepText(record)));
  return steps.join(", ") || "no step";
}

function stepText({ event, fromNode, toNode }: MoveRecord): string {
  return `${event} ${fromNode}>${toNode}`;
}

function graves(state: ClusterState): string {
  const holders = state.tombstones.sortedValues().flatMap((one) => Object.keys(one.holders));
  return `holders ${holders.join(" ") || "none"}`;
}
