/**
 * Random histories: whatever commands come in whatever order, the invariants hold, apply is
 * deterministic, and the hash kept up from changes is the hash of the whole (see StateFixture).
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { Command } from "../../../../src/master/state/commands.js";
import type { ShardFailedItem } from "../../../../src/master/state/commands/shard-reports.js";
import { clusterHealth } from "../../../../src/master/state/health.js";
import { itemsOf, stateFromItems } from "../../../../src/master/state/encoding/items.js";
import {
  type ClusterState,
  isActive,
  moveKey,
  type ShardCopy,
  type ShardRecord,
} from "../../../../src/common/model/model.js";
import {
  copyEvents,
  type CopyStage,
  copyStages,
  copyTable,
  stageOf,
} from "../../../../src/master/state/indices/shard-copies.js";
import { hashState } from "../../../../src/master/state/encoding/hash.js";
import { featureVersionMax } from "../../../../src/master/state/versions.js";
import {
  catalogueCommand,
  catalogueStepKinds,
  type CatalogueStep,
} from "../../../support/state/catalogue-steps.js";
import {
  indexAdopt,
  indexCreate,
  indexSettings,
  intentSet,
  nodeRegister,
  tokenSet,
} from "../../../support/state/commands.js";
import { StateFixture, type PartialAssignment } from "../../../support/state/state-fixture.js";
import { textHash } from "../../../support/state/text-hash.js";

const indexNames = ["logs", "books"] as const;
const nodeIds = ["n1", "n2", "n3", "n4"] as const;

/** Numbers that a step turns into a command by looking at the state, so that most of them fit. */
interface Step {
  readonly kind: (typeof stepKinds)[number];
  readonly a: number;
  readonly b: number;
  readonly c: number;
}

const stepKinds = [
  "register",
  "registerPlain",
  "unregister",
  "offline",
  "healthy",
  "create",
  "adopt",
  "delete",
  "undelete",
  "purge",
  "replicas",
  "assign",
  "assignAll",
  "start",
  "startAll",
  "startOldTerm",
  "allocationFailed",
  "copyMissing",
  "primaryFailed",
  "resume",
  "relocate",
  "swap",
  "cancel",
  "stalePrimary",
  "emptyPrimary",
  "startForced",
  "retry",
  "close",
  "intent",
  "intentClear",
  "intentNoted",
  "clean",
  "dangling",
  "settings",
  "move",
  ...catalogueStepKinds,
] as const;

const stepArbitrary: fc.Arbitrary<Step> = fc.record({
  kind: fc.constantFrom(...stepKinds),
  a: fc.nat(7),
  b: fc.nat(7),
  c: fc.nat(7),
});

function pick<T>(from: readonly T[], at: number): T | undefined {
  return from.length === 0 ? undefined : from[at % from.length];
}

interface Subject {
  readonly cluster: StateFixture;
  readonly name: string;
  readonly shard: ShardRecord;
  readonly copy: ShardCopy;
  readonly nodeId: string;
}

/** The stage in which a step usually finds its copy; one step in eight takes any copy. */
const usualStages: Partial<Record<Step["kind"], readonly CopyStage[]>> = {
  assign: ["unassigned"],
  resume: ["unassigned"],
  cancel: ["initializing", "target"],
  retry: ["unassigned"],
  start: ["initializing", "target"],
  startOldTerm: ["initializing", "target"],
  allocationFailed: ["initializing", "target"],
  copyMissing: ["started", "relocating"],
  relocate: ["started"],
  swap: ["started"],
};

/** The copies that a step is usually about; one step in eight takes any copy. */
const usualShards: Partial<Record<Step["kind"], (shard: ShardRecord, copy: ShardCopy) => boolean>> =
  {
    stalePrimary: isLostPrimary,
    emptyPrimary: isLostPrimary,
    startForced: (_, copy) => copy.state === "INITIALIZING" && copy.former !== undefined,
  };

function isLostPrimary(shard: ShardRecord, copy: ShardCopy): boolean {
  return shard.everStarted && copy.state === "UNASSIGNED" && copy.role === "primary";
}

function isAny(): boolean {
  return true;
}

function subjectOf(cluster: StateFixture, step: Step): Subject | undefined {
  const usual = step.a === 7 ? undefined : usualStages[step.kind];
  const accepts = step.a === 7 ? isAny : (usualShards[step.kind] ?? isAny);
  const all = cluster.state.indices.sortedValues().flatMap((index) =>
    index.shards.flatMap((shard) =>
      shard.copies
        .filter((copy) => usual === undefined || usual.includes(stageOf(copy)))
        .filter((copy) => accepts(shard, copy))
        .map((copy) => ({ cluster, name: index.name, shard, copy })),
    ),
  );
  const subject = pick(all, step.a * 8 + step.b);
  return subject && { ...subject, nodeId: pick(nodeIds, step.c) ?? "n1" };
}

function decide({ cluster, name, shard }: Subject, decision: PartialAssignment): Command {
  return cluster.assignCommand(name, decision, shard.number);
}

function failed(subject: Subject, reason: ShardFailedItem["reason"]): Command {
  const { cluster, name, shard, copy } = subject;
  const primary = shard.copies.find((other) => other.role === "primary");
  const by = { allocationId: primary?.allocationId ?? "", primaryTerm: shard.primaryTerm };
  const item: ShardFailedItem = {
    ...cluster.ref(name, shard.number),
    allocationId: copy.allocationId === "" ? "none" : copy.allocationId,
    reason,
    detail: "because",
    ...(reason === "primary_failed" ? { byPrimary: by } : {}),
  };
  return { kind: "shard.failed", epoch: 0, items: [item] };
}

function started(subject: Subject, primaryTerm: number): Command {
  const { cluster, name, shard, copy } = subject;
  const allocationId = copy.allocationId === "" ? "none" : copy.allocationId;
  const item = { ...cluster.ref(name, shard.number), allocationId, primaryTerm };
  return { kind: "shard.started", items: [item] };
}

function forced(subject: Subject, action: "stalePrimary" | "emptyPrimary"): Command {
  const { cluster, nodeId, copy } = subject;
  const allocationId = cluster.freshId();
  const acceptDataLoss = true;
  return decide(subject, { action, slot: copy.slot, nodeId, allocationId, acceptDataLoss });
}

function replaced(subject: Subject): Command {
  const { cluster, nodeId, copy } = subject;
  const place = { slot: copy.slot, nodeId, allocationId: cluster.freshId() };
  const consent = { acceptDataLoss: true, replacesActive: true };
  return decide(subject, { action: "stalePrimary", ...place, ...consent });
}

/** A copy of an index that is here or not; some steps mean one that the index counts on. */
function discardOf(cluster: StateFixture, step: Step, nodeId: string): Command {
  const name = pick(indexNames, step.b) ?? "logs";
  const index = step.b > 3 ? undefined : cluster.state.indices.get(name);
  const own = step.b === 3 ? index?.shards[0]?.copies[0]?.allocationId : undefined;
  const allocationId = own === undefined || own === "" ? cluster.freshId() : own;
  const shards = [{ nodeId, shard: 0, allocationId }];
  return { kind: "index.discard", name, uuid: index?.uuid ?? `gone-${name}`, shards };
}

function assignOf(subject: Subject, copy: ShardCopy): Command {
  const { cluster, nodeId } = subject;
  const source = copy.role === "primary" ? "empty" : "peer";
  const allocationId = cluster.freshId();
  return decide(subject, { action: "assign", slot: copy.slot, nodeId, allocationId, source });
}

const shardSteps: Partial<Record<Step["kind"], (subject: Subject) => Command>> = {
  assign: (subject) => assignOf(subject, subject.copy),
  start: (subject) => started(subject, subject.shard.primaryTerm),
  startOldTerm: (subject) => started(subject, Math.max(0, subject.shard.primaryTerm - 1)),
  allocationFailed: (subject) => failed(subject, "allocation_failed"),
  copyMissing: (subject) => failed(subject, "copy_missing"),
  primaryFailed: (subject) => failed(subject, "primary_failed"),
  resume: (subject) => decide(subject, { action: "resume", slot: subject.copy.slot }),
  cancel: (subject) => decide(subject, { action: "cancel", slot: subject.copy.slot }),
  stalePrimary: (subject) =>
    isActive(subject.copy) ? replaced(subject) : forced(subject, "stalePrimary"),
  emptyPrimary: (subject) => forced(subject, "emptyPrimary"),
  startForced: (subject) => started(subject, subject.shard.primaryTerm),
  retry: ({ cluster, name, shard }) => ({
    kind: "shard.retry",
    shards: [cluster.ref(name, shard.number)],
  }),
  swap: (subject) => decide(subject, { action: "swapPrimary", slot: subject.copy.slot }),
  relocate: (subject) => {
    const allocationId = subject.cluster.freshId();
    const { nodeId, copy } = subject;
    return decide(subject, { action: "relocate", slot: copy.slot, nodeId, allocationId });
  },
};

function nodeStep(cluster: StateFixture, step: Step): Command | undefined {
  const nodeId = pick(nodeIds, step.a) ?? "n1";
  const known = cluster.state.nodes.get(nodeId);
  const incarnation = known?.incarnation ?? 0;
  const verdict = { kind: "node.verdict", epoch: 1, nodeId, incarnation } as const;
  switch (step.kind) {
    case "register":
      return nodeRegister(nodeId);
    case "registerPlain":
      return nodeRegister(nodeId, { capabilities: [] });
    case "unregister":
      return { kind: "node.unregister", nodeId };
    case "offline":
      return { ...verdict, status: "offline", reason: "gone" };
    case "healthy":
      return { ...verdict, status: "healthy", reason: "" };
    case "dangling": {
      if (step.c > 4) return discardOf(cluster, step, nodeId);
      const dangling = [{ indexName: `x${String(step.c)}`, indexUuid: "", shard: step.b }];
      return { kind: "node.dangling", epoch: 1, nodeId, dangling };
    }
    case "clean":
      return cleanOf(cluster, nodeId);
    default:
      return intentStep(cluster, step, nodeId);
  }
}

function intentStep(cluster: StateFixture, step: Step, nodeId: string): Command | undefined {
  const intent = pick(["drain", "exclude", "restart", "replace"] as const, step.b) ?? "drain";
  const replacementId = intent === "replace" ? (pick(nodeIds, step.a + 1) ?? "") : "";
  const expiresAtMs = step.c < 4 ? 0 : cluster.nowMs + 20 * step.c;
  switch (step.kind) {
    case "intent":
      return intentSet(nodeId, { intent, replacementId, expiresAtMs });
    case "intentClear":
      return { kind: "node.intentClear", nodeId, intent, onlyExpired: step.c > 3, epoch: 1 };
    case "intentNoted":
      return { kind: "node.intentNoted", epoch: 1, nodeId, intent, copies: step.c, bytes: step.a };
    default:
      return undefined;
  }
}

/** Often of an index that was deleted, or on a node that is away. */
function adoptionOf(cluster: StateFixture, step: Step): Command {
  const name = pick(indexNames, step.b) ?? "logs";
  const graves = cluster.state.tombstones.sortedKeys();
  const uuid = step.c === 7 ? pick(graves, step.a) : cluster.freshId();
  const places = Array.from({ length: 1 + (step.a % 3) }, (_, shard) => ({
    nodeId: pick(nodeIds, step.c + shard) ?? "n1",
    allocationId: cluster.freshId(),
    primaryTerm: step.c,
  }));
  const settings = indexSettings({ numberOfShards: places.length, numberOfReplicas: step.c % 3 });
  return indexAdopt(name, [], { settings, shards: places, uuid: uuid ?? "u" });
}

function indexStep(cluster: StateFixture, step: Step): Command | undefined {
  const name = pick(indexNames, step.b) ?? "logs";
  switch (step.kind) {
    case "create": {
      const counts = { numberOfShards: 1 + (step.a % 3), numberOfReplicas: step.c % 3 };
      return indexCreate(name, counts, { aliases: { [`alias-${name}`]: "" } });
    }
    case "delete":
      return { kind: "index.delete", name };
    case "undelete":
    case "purge": {
      const uuid = pick(cluster.state.tombstones.sortedValues(), step.c)?.indexUuid ?? "none";
      if (step.kind === "purge") return { kind: "index.purge", uuids: [uuid] };
      return { kind: "index.undelete", uuid, withoutAliases: step.a > 5 };
    }
    case "replicas":
      return { kind: "index.settings", name, patch: { numberOfReplicas: step.c % 4 } };
    case "close":
      return { kind: "index.state", name, state: step.a > 3 ? "closed" : "open" };
    case "settings":
      return { kind: "cluster.settings", changes: { a: step.a > 3 ? String(step.c) : null } };
    default:
      return undefined;
  }
}

function cleanOf(cluster: StateFixture, nodeId: string): Command {
  const superseded = cluster.state.indices
    .sortedValues()
    .flatMap((index) =>
      index.shards.flatMap((shard) =>
        shard.superseded
          .filter((copy) => copy.nodeId === nodeId)
          .map(({ allocationId }) => ({ ...cluster.ref(index.name, shard.number), allocationId })),
      ),
    );
  const tombstones = cluster.state.tombstones.sortedKeys();
  return { kind: "shard.cleaned", epoch: 1, nodeId, superseded, tombstones };
}

/**
 * A move, commands that arrive too late, and a leader of the new home or the old one that cancels
 * it.
 */
function* moveOf(cluster: StateFixture, step: Step): Generator<Command, undefined> {
  const from = cluster.backend;
  const to = from === "raft" ? "kubernetes" : "raft";
  yield { kind: "cluster.move", to };
  const closed = cluster.state;
  const late = nodeStep(cluster, { ...step, kind: "register" });
  if (late !== undefined) yield late;
  yield { kind: "index.delete", name: pick(indexNames, step.b) ?? "logs" };
  expect(cluster.state).toBe(closed);
  if (step.c > 3) cluster.backend = to;
  else yield { kind: "cluster.move", to: from };
  return undefined;
}

function isOfCatalogue(step: Step): step is Step & CatalogueStep {
  return (catalogueStepKinds as readonly string[]).includes(step.kind);
}

/** The commands of a step, each made from the state that the one before left. */
function* commandsOf(cluster: StateFixture, step: Step): Generator<Command | undefined, undefined> {
  if (step.kind === "move") return yield* moveOf(cluster, step);
  if (step.kind === "adopt") {
    yield adoptionOf(cluster, step);
    return undefined;
  }
  if (isOfCatalogue(step)) {
    yield catalogueCommand(step, indexNames, cluster.nowMs);
    return undefined;
  }
  if (step.kind !== "assignAll" && step.kind !== "startAll") {
    const subject = subjectOf(cluster, step);
    const shardStep = shardSteps[step.kind];
    yield shardStep === undefined
      ? (nodeStep(cluster, step) ?? indexStep(cluster, step))
      : subject && shardStep(subject);
    return undefined;
  }
  const kind = step.kind === "assignAll" ? "assign" : "start";
  for (let b = 0; b < 8; b += 1) {
    const subject = subjectOf(cluster, { kind, a: 0, b: 0, c: b + step.c });
    yield subject && shardSteps[kind]?.(subject);
  }
  return undefined;
}

function stages(shard: ShardRecord): ReadonlyMap<string, CopyStage> {
  const named = shard.copies.filter((copy) => copy.allocationId !== "");
  return new Map(named.map((copy) => [copy.allocationId, stageOf(copy)]));
}

/** Steps of copies between two states as `from>to`, by allocation id. */
function transitions(before: ClusterState, after: ClusterState): string[] {
  return [...after.indices.values()].flatMap((index) => {
    const earlier = before.indices.get(index.name);
    if (earlier?.uuid !== index.uuid) return [];
    return index.shards.flatMap((shard) => {
      const now = stages(shard);
      const was = earlier.shards[shard.number];
      if (was === undefined || was === shard) return [];
      return [...stages(was)].map(([id, from]) => `${from}>${now.get(id) ?? "absent"}`);
    });
  });
}

/**
 * Every step that the table allows. An allocation id never sees `assign`: it gets another. Nor does
 * that of a forced primary see the end of its failure: the slot goes back to the lost one.
 */
const allowed = new Set(
  copyStages.flatMap((from) => [
    `${from}>${from}`,
    ...copyEvents.flatMap((event) => {
      const isRenamed = event === "assign" || event === "force";
      const to = isRenamed ? undefined : copyTable[from][event];
      return to === undefined ? [] : [`${from}>${to}`];
    }),
  ]),
);

describe("random sequences of cluster state commands", () => {
  const seen = new Set<string>();
  const events = new Set<string>();
  const outcomes = new Set<string>();

  it("cause only allowed state transitions of shard copies", async () => {
    await fc.assert(
      fc.property(fc.array(stepArbitrary, { maxLength: 60, size: "max" }), (steps) => {
        const cluster = StateFixture.withNodes(4);
        cluster.ok({ kind: "cluster.init", clusterUuid: "c", clusterName: "c" });
        cluster.ok({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
        cluster.startedIndex("logs", 1, 2);
        cluster.ok(tokenSet("t0", "0"));
        for (const step of steps) {
          for (const command of commandsOf(cluster, step)) {
            if (command === undefined) continue;
            const before = cluster.state;
            const { result } = cluster.apply(command);
            outcomes.add(`${command.kind} ${result.ok ? "taken" : "refused"}`);
            const taken = transitions(before, cluster.state);
            expect(taken.filter((each) => !allowed.has(each))).toEqual([]);
            for (const each of taken) seen.add(each);
            const newest = cluster.state.moves.get(moveKey(cluster.state.lastMoveSeq));
            if (newest !== undefined) events.add(newest.event);
          }
        }
        const decoded = stateFromItems(itemsOf(cluster.state));
        expect(decoded.ok).toBe(true);
        if (!decoded.ok) return;
        expect(hashState(decoded.state, textHash)).toBe(hashState(cluster.state, textHash));
        expect(clusterHealth(decoded.state)).toEqual(clusterHealth(cluster.state));
      }),
      { numRuns: 140, seed: 4714 },
    );
  });

  it("cover every allowed state transition of a shard copy", () => {
    const missing = [...allowed].filter((each) => {
      const [from, to] = each.split(">");
      return from !== "absent" && from !== to && !seen.has(each);
    });
    expect(missing).toEqual([]);
  });

  it("cover both the success and the rejection of metadata commands", () => {
    const kinds = ["index.aliases", "index.mappings", "template.set", "template.delete"] as const;
    for (const kind of [
      ...kinds,
      "token.set",
      "token.limit",
      "token.delete",
      "index.adopt",
      "index.discard",
      "index.undelete",
    ]) {
      expect([...outcomes]).toEqual(expect.arrayContaining([`${kind} taken`, `${kind} refused`]));
    }
  });

  it("produce every kind of event in the history of shard moves", () => {
    expect([...events].sort()).toEqual([
      "assigned",
      "cancelled",
      "empty_primary",
      "failed",
      "lost",
      "moved",
      "promoted",
      "relocating",
      "removed",
      "resumed",
      "stale_primary",
      "swapped",
    ]);
  });
});
