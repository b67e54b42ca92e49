/** The checks themselves: each finds the one thing that was broken on purpose. */
import { describe, expect, it } from "vitest";
import { checkDelta, checkState } from "../../../support/state/invariants.js";
import { limits } from "../../../../src/common/model/limits.js";
import type {
  ClusterState,
  DanglingShard,
  MoveRecord,
  NodeIntent,
  ShardCopy,
  ShardRecord,
} from "../../../../src/common/model/model.js";
import { indexCreate, intentSet, nodeOffline } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

/** A primary on n1, moving to n3, and a replica on n2. */
function sound(): StateFixture {
  const cluster = StateFixture.withNodes(4);
  cluster.startedIndex("logs", 1);
  const move = { action: "relocate", slot: 0, nodeId: "n3", allocationId: "moved" } as const;
  cluster.ok(cluster.assignCommand("logs", move));
  return cluster;
}

const former = { nodeId: "n2", allocationId: "a4", reason: "node_left" } as const;

/** A stale primary on n3 initializes in slot 1; its two copies were lost, n2's last. */
function forced(): StateFixture {
  const cluster = StateFixture.withNodes(4);
  cluster.startedIndex("logs", 1);
  cluster.ok(nodeOffline("n1"));
  cluster.ok(nodeOffline("n2"));
  const to = { slot: 1, nodeId: "n3", allocationId: "forced", acceptDataLoss: true };
  cluster.ok(cluster.assignCommand("logs", { action: "stalePrimary", ...to }));
  return cluster;
}

function withShard(cluster: StateFixture, change: Partial<ShardRecord>): ClusterState {
  const index = cluster.index("logs");
  const shards = [{ ...cluster.shard("logs"), ...change }];
  const indices = cluster.state.indices.set("logs", { ...index, shards });
  return { ...cluster.state, indices };
}

function withSlot(cluster: StateFixture, slot: number, change: Partial<ShardCopy>): ClusterState {
  const copies = cluster
    .shard("logs")
    .copies.map((copy) => (copy.slot === slot ? ({ ...copy, ...change } as ShardCopy) : copy));
  return withShard(cluster, { copies });
}

function withBackups(
  { state }: StateFixture,
  backups: readonly (readonly [version: number, atMs: number])[],
): ClusterState {
  return { ...state, backups: backups.map(([version, atMs]) => ({ version, atMs })) };
}

describe("the invariant checker for cluster states", () => {
  it("finds no violation in a valid state", () => {
    expect(checkState(sound().state)).toEqual([]);
  });

  const broken: readonly (readonly [string, string, (cluster: StateFixture) => ClusterState])[] = [
    [
      "backups that are not sorted by time",
      "backups are not sorted",
      (c) =>
        withBackups(c, [
          [1, 2],
          [2, 1],
        ]),
    ],
    [
      "two backup records for the same state version",
      "backups are repeated",
      (c) =>
        withBackups(c, [
          [1, 1],
          [1, 2],
        ]),
    ],
    [
      "a backup record whose state version is not below the current state version",
      "is not older than the state",
      (c) => withBackups(c, [[c.state.version, 1]]),
    ],
    [
      "a shard without a primary",
      "does not have one primary",
      (c) => withSlot(c, 0, { role: "replica" }),
    ],
    [
      "a shard with two primaries",
      "does not have one primary",
      (c) => withSlot(c, 1, { role: "primary" }),
    ],
    [
      "a relocation target that is a primary",
      "has a target as primary",
      (c) => withSlot(c, 2, { role: "primary" }),
    ],
    [
      "two copies of a shard with the same copy number",
      "has unsorted or equal slots",
      (c) => withSlot(c, 2, { slot: 1 }),
    ],
    [
      "a relocation without a target",
      "has a move without a target",
      (c) => withSlot(c, 0, { targetSlot: 1 }),
    ],
    [
      "a relocation target without a source",
      "has a target without a move",
      (c) => withSlot(c, 2, { relocatesSlot: 1 }),
    ],
    [
      "two copies of a shard on one node",
      "has two copies on a node",
      (c) => withSlot(c, 1, { nodeId: "n1" }),
    ],
    [
      "two copies with the same allocation ID",
      "has an allocation id twice",
      (c) => withSlot(c, 2, { allocationId: c.copy("logs", 1).allocationId }),
    ],
    [
      "a started shard with an empty in-sync set",
      "is in-sync exactly when ever started",
      (c) => withShard(c, { inSync: [] }),
    ],
    [
      "in-sync copies of a shard that never started",
      "is in-sync exactly when ever started",
      (c) => withShard(c, { everStarted: false }),
    ],
    [
      "an active copy that is not in-sync",
      "has an active copy that is not in-sync",
      (c) => withShard(c, { inSync: [c.copy("logs", 0).allocationId] }),
    ],
    [
      "an unknown allocation ID in a shard's in-sync set",
      "counts a copy as in-sync that it does not have",
      (c) => withShard(c, { inSync: [...c.shard("logs").inSync, "z"] }),
    ],
    [
      "an unsorted in-sync set",
      "has an unsorted in-sync set",
      (c) => withShard(c, { inSync: [...c.shard("logs").inSync].reverse() }),
    ],
    [
      "a primary with term 0",
      "has a primary without a term",
      (c) => withShard(c, { primaryTerm: 0 }),
    ],
    [
      "a shard whose version is newer than the cluster state's version",
      "is newer than the state",
      (c) => withShard(c, { version: c.state.version + 1 }),
    ],
    ["a shard with a wrong shard number", "has another number", (c) => withShard(c, { number: 3 })],
    [
      "a shard with fewer copies than the index settings require",
      "has a wrong number of copies",
      (c) => withShard(c, { copies: c.shard("logs").copies.slice(0, 1) }),
    ],
    [
      "a copy on an unknown node",
      "which is unknown",
      (c) => ({ ...c.state, nodes: c.state.nodes.delete("n2") }),
    ],
    ["a copy on an offline node", "which is offline", (c) => withNode(c, { status: "offline" })],
    [
      "a node stored under another node's ID",
      "is under another id",
      (c) => withNode(c, { nodeId: "n7" }),
    ],
    [
      "a node whose list of capabilities is not sorted",
      "has unsorted capabilities",
      (c) => withNode(c, { capabilities: ["peer_recovery", "fencing"] }),
    ],
    [
      "a node whose list of dangling shards is not sorted",
      "has unsorted dangling shards",
      (c) => withNode(c, { dangling: [dangling("b"), dangling("a")] }),
    ],
    ["an index tombstone that lists no nodes", "has no holder", (c) => withTombstone(c, {})],
    [
      "an index tombstone whose shard list is unsorted",
      "is not sorted",
      (c) => withTombstone(c, { n1: [2, 1] }),
    ],
    ["a tombstone for an existing index", "is deleted too", (c) => withTombstone(c, { n1: [0] })],
  ];
  it.each(broken)("reports %s", (_, text, breakIt) => {
    expect(checkState(breakIt(sound())).join("; ")).toContain(text);
  });

  const brokenMoves: typeof broken = [
    [
      "a missing record in the shard allocation history",
      "has a wrong size",
      (c) => ({ ...c.state, moves: c.state.moves.delete("1") }),
    ],
    [
      "an allocation history with fewer records than its counter shows",
      "has a wrong size",
      (c) => ({ ...c.state, lastMoveSeq: 9 }),
    ],
    [
      "an allocation history record whose key differs from its sequence number",
      "is under another key",
      (c) => withMove(c, 2, { seq: 1 }),
    ],
    [
      "an allocation history record with a sequence number out of range",
      "is not among the newest",
      (c) => withMove(c, 2, { seq: 2 + limits.moveRecordsCountMax }),
    ],
    [
      "a shard allocation history record that links to itself as the previous record",
      "follows a later one",
      (c) => withMove(c, 2, { previous: 2 }),
    ],
    [
      "an allocation history record with a future cluster state version",
      "is newer than the state",
      (c) => withMove(c, 2, { version: c.state.version + 1 }),
    ],
    [
      "an allocation history record whose reason text is too long",
      "has an overlong reason",
      (c) => withMove(c, 2, { reason: "x".repeat(257) }),
    ],
    [
      "a shard that points past the end of the allocation history",
      "refer to a future record",
      (c) => withShard(c, { lastMoveSeq: 4 }),
    ],
    [
      "a shard whose allocation history contains a record of another shard",
      "have one of another shard",
      (c) => withMove(c, 2, { shard: 1 }),
    ],
    [
      "a shard whose allocation history contains a record of another index",
      "have one of another shard",
      (c) => withMove(c, 1, { indexUuid: "x" }),
    ],
    ["a gap in the allocation history of a shard", "have a gap", (c) => withoutMove(c, 2)],
    [
      "a node drain request that is stored under another node's ID",
      "is under another key",
      (c) => withIntent(c, { nodeId: "n2" }),
    ],
    [
      "a node drain request that names a replacement node",
      "has a wrong replacement",
      (c) => withIntent(c, { replacementId: "n2" }),
    ],
    [
      "a node replacement request without a replacement node",
      "has a wrong replacement",
      (c) => withIntent(c, { kind: "replace" }),
    ],
    [
      "a node that is recorded as its own replacement",
      "is replaced by itself",
      (c) => withIntent(c, { replacementId: "n1" }),
    ],
    [
      "a node drain that records its initial shard count but not its initial bytes",
      "has only one start count",
      (c) => withIntent(c, { copiesAtStart: 3 }),
    ],
    [
      "a relocation target that is created empty instead of by peer recovery",
      "has a replica that copies from no peer",
      (c) => withSlot(c, 2, { source: "empty" }),
    ],
    [
      "a replica that is marked as a force-allocated primary",
      "has a replica that was forced",
      (c) => withSlot(c, 2, { former }),
    ],
  ];
  it.each(brokenMoves)("reports %s", (_, text, breakIt) => {
    expect(checkState(breakIt(sound())).join("; ")).toContain(text);
  });

  const brokenForced: typeof broken = [
    [
      "recovers from a peer",
      "has a primary that copies from a peer",
      (c) => withSlot(c, 1, { source: "peer" }),
    ],
    [
      "has no record of the lost primary that it replaces",
      "has a wrong former primary",
      (c) => withShard(c, { copies: unforced(c) }),
    ],
    [
      "has a predecessor in a shard that never started",
      "has a wrong former primary",
      (c) => withShard(c, { everStarted: false }),
    ],
    [
      "is in-sync before it has started",
      "has a former primary that is not in-sync",
      (c) => withShard(c, { inSync: ["forced"] }),
    ],
    [
      "reuses the allocation ID of the lost copy",
      "has an allocation id twice",
      (c) => withSlot(c, 1, { allocationId: c.shard("logs").inSync[0] ?? "" }),
    ],
    [
      "initializes while another copy is active",
      "has a forced primary beside other copies",
      (c) => withSlot(c, 0, { state: "STARTED", nodeId: "n4" }),
    ],
  ];
  it.each(brokenForced)("reports a force-allocated primary that %s", (_, text, breakIt) => {
    const cluster = forced();
    expect(checkState(cluster.state)).toEqual([]);
    expect(checkState(breakIt(cluster)).join("; ")).toContain(text);
  });

  it("reports a new shard that recovers from existing files", () => {
    const cluster = StateFixture.withNodes(1);
    cluster.ok(indexCreate("logs"));
    cluster.assign("logs", 0, "n1");
    const state = withSlot(cluster, 0, { source: "stale" });
    expect(checkState(state)).toEqual(["shard logs/0 has files before it was started"]);
  });

  it("reports a shard with an active replica but no active primary", () => {
    const cluster = StateFixture.withNodes(2);
    cluster.startedIndex("logs", 1);
    const { nodeId, allocationId } = cluster.copy("logs", 0);
    const lost = {
      state: "UNASSIGNED",
      reason: "node_left",
      sinceMs: 1,
      failedAttempts: 0,
    } as const;
    const copy: ShardCopy = { slot: 0, role: "primary", nodeId, allocationId, detail: "", ...lost };
    const state = withSlot(cluster, 0, copy);
    expect(checkState(state)).toEqual(["shard logs/0 is served without its primary"]);
  });
});

describe("the invariant checker for cluster state transitions", () => {
  const step = (cluster: StateFixture, change: Partial<ShardRecord>): string => {
    const before = cluster.state;
    const lastMoveSeq = cluster.shard("logs").lastMoveSeq + 1;
    const after = {
      ...withShard(cluster, { lastMoveSeq, ...change }),
      version: before.version + 1,
    };
    return checkDelta({ before, after, changes: [{ kind: "cluster" }] }).join("; ");
  };
  const promoted = (cluster: StateFixture, slot: number): readonly ShardCopy[] =>
    cluster.shard("logs").copies.map((copy): ShardCopy => {
      const role = copy.slot === slot ? "primary" : "replica";
      const { nodeId, allocationId } = copy;
      if (copy.slot === slot) return { slot, role, state: "STARTED", nodeId, allocationId };
      return { ...copy, role };
    });

  it("accepts the promotion of a replica only if it is in-sync and the primary term rises", () => {
    const cluster = sound();
    const copies = promoted(cluster, 1);
    expect(step(cluster, { copies, primaryTerm: 2 })).toBe("");
    expect(step(cluster, { copies })).toContain("same term");
    expect(step(cluster, { primaryTerm: 0 })).toContain("earlier term");
    expect(step(cluster, { everStarted: false })).toContain("forgot");
    const inSync = [cluster.copy("logs", 0).allocationId];
    const indices = withShard(cluster, { inSync }).indices;
    cluster.state = { ...cluster.state, indices };
    expect(step(cluster, { copies, primaryTerm: 2 })).toContain("not in-sync");
  });

  it("reports a removed or promoted shard copy that is missing from the allocation history", () => {
    const cluster = sound();
    const { lastMoveSeq } = cluster.shard("logs");
    const unseen = "moved without a record";
    const copies = cluster.shard("logs").copies.slice(0, 2);
    expect(step(cluster, { copies, lastMoveSeq })).toContain(unseen);
    expect(step(cluster, { copies: promoted(cluster, 1), lastMoveSeq })).toContain(unseen);
    expect(step(cluster, { lastMoveSeq: 1 })).toContain("lost its newest move");
    const { state } = cluster;
    const after = { ...state, version: state.version + 1, lastMoveSeq: state.lastMoveSeq + 1 };
    const changes = [{ kind: "cluster" }] as const;
    expect(checkDelta({ before: state, after, changes })).toEqual([
      "the ring of moves has unlisted changes",
    ]);
    const back = { ...state, version: state.version + 1, lastMoveSeq: 0 };
    expect(checkDelta({ before: state, after: back, changes }).join()).toContain("went back");
  });

  it("reports a force-allocated primary that keeps the old term or the old in-sync copies", () => {
    const cluster = forced();
    const started = cluster.shard("logs").copies.map((copy): ShardCopy => {
      const { slot, role, nodeId, allocationId } = copy;
      return slot === 1 ? { slot, role, state: "STARTED", nodeId, allocationId } : copy;
    });
    expect(step(cluster, { copies: started, inSync: ["forced"] })).toBe("");
    const both = step(cluster, { copies: started, inSync: ["a4", "forced"] });
    expect(both).toContain("has others in-sync with a forced primary");
    const ordered = cluster.shard("logs");
    cluster.state = withShard(cluster, { copies: unforced(cluster) });
    expect(step(cluster, { copies: ordered.copies })).toContain(
      "forced a primary in the same term",
    );
    expect(step(cluster, { copies: ordered.copies, primaryTerm: 9 })).toBe("");
  });

  it("requires each change to raise the state version by exactly 1", () => {
    const { state } = sound();
    const after = { ...state, version: state.version + 2 };
    const change = { kind: "cluster" } as const;
    expect(checkDelta({ before: state, after, changes: [change] })).toHaveLength(1);
    expect(checkDelta({ before: state, after: state, changes: [change] })).toHaveLength(1);
    const next = { ...state, version: state.version + 1 };
    expect(checkDelta({ before: state, after: next, changes: [] })).toHaveLength(1);
    expect(checkDelta({ before: state, after: state, changes: [] })).toEqual([]);
  });
});

function withMove(cluster: StateFixture, at: number, change: Partial<MoveRecord>): ClusterState {
  const { moves } = cluster.state;
  const move = moves.get(String(at));
  if (move === undefined) throw new Error(`no move ${String(at)}`);
  return { ...cluster.state, moves: moves.set(String(at), { ...move, ...change }) };
}

/** Replaces the record with another, so that the ring keeps its size. */
function withoutMove(cluster: StateFixture, at: number): ClusterState {
  return withMove(cluster, at, { seq: at + 1 });
}

/** The copies as they would be if the forced primary had forgotten the lost one. */
function unforced(cluster: StateFixture): readonly ShardCopy[] {
  return cluster.shard("logs").copies.map((copy): ShardCopy => {
    if (copy.state !== "INITIALIZING") return copy;
    const { slot, role, state, nodeId, allocationId, source } = copy;
    const rest = { relocatesSlot: -1, sinceMs: 1, failedAttempts: 0 };
    return { slot, role, state, nodeId, allocationId, source, ...rest };
  });
}

function withIntent(cluster: StateFixture, change: Partial<NodeIntent>): ClusterState {
  cluster.ok(intentSet("n1"));
  const { intents } = cluster.state;
  const intent = intents.get("drain/n1");
  if (intent === undefined) throw new Error("no intent");
  return { ...cluster.state, intents: intents.set("drain/n1", { ...intent, ...change }) };
}

function withNode(cluster: StateFixture, change: object): ClusterState {
  const nodes = cluster.state.nodes;
  const node = nodes.get("n2");
  if (node === undefined) throw new Error("n2");
  return { ...cluster.state, nodes: nodes.set("n2", { ...node, ...change }) };
}

function withTombstone(
  cluster: StateFixture,
  holders: Readonly<Record<string, readonly number[]>>,
): ClusterState {
  const indexUuid = cluster.index("logs").uuid;
  const tombstone = { indexUuid, indexName: "logs", deletedAtMs: 1, holders };
  return { ...cluster.state, tombstones: cluster.state.tombstones.set(indexUuid, tombstone) };
}

function dangling(indexName: string): DanglingShard {
  return { indexName, indexUuid: "", shard: 0 };
}
