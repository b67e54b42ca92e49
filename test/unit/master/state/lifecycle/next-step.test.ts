/** Tests the decisions, the preview and the warnings of lifecycle policies against `apply`. */
import { describe, expect, it } from "vitest";
import { assertDefined } from "../../../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../../../src/common/base/random.js";
import { runToEnd } from "../../../../../src/common/base/steps.js";
import { timeValueText } from "../../../../../src/common/base/text.js";
import type { Command } from "../../../../../src/master/state/commands.js";
import { factsOf, type ReportedFacts } from "../../../../../src/master/state/lifecycle/facts.js";
import { type Decision, nextStep } from "../../../../../src/master/state/lifecycle/next-step.js";
import { previewIndex } from "../../../../../src/master/state/lifecycle/preview.js";
import { unsupportedReason } from "../../../../../src/master/state/lifecycle/support.js";
import type { Timeline } from "../../../../../src/master/state/lifecycle/timeline.js";
import {
  indexWarnings,
  policyWarnings,
} from "../../../../../src/master/state/lifecycle/warnings.js";
import type { Action } from "../../../../../src/common/model/lifecycle-policy.js";
import { policyOf } from "../../../../../src/master/state/policies/position.js";
import type { Step } from "../../../../../src/master/state/policies/step.js";
import {
  aliasAdd,
  aliasRemove,
  indexAliases,
  indexCreate,
  nodeOffline,
  nodeRegister,
} from "../../../../support/state/commands.js";
import {
  age,
  chain,
  dayMs,
  deletion,
  documents,
  hourMs,
  minuteMs,
  moveTo,
  rollover,
  type Stage,
  writerCreate,
} from "../../../../support/state/policy-chain.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

const name = "logs-1";
const sizes = { docsCount: 5, sizeBytes: 2_048, largestShardBytes: 1_024 };
const readOnly: Action = { kind: "read_only" };
const noReplicas: Action = { kind: "replica_count", count: 0 };
const snapshot: Action = { kind: "snapshot", repository: "r", namePattern: "s" };
const nextCreate = indexCreate(
  "logs-2",
  {},
  { rollover: { alias: "logs", indexName: name, metConditions: {} } },
);

/** The index `logs-1`, created on day 1. Commands take no time. */
class Managed {
  readonly cluster = StateFixture.withNodes(1);
  nowMs = dayMs;
  reported: ReportedFacts = { sizes, isProven: false };

  constructor(stages: readonly Stage[], create = indexCreate(name)) {
    this.cluster.upgrade();
    this.cluster.isThorough = false;
    this.cluster.ok(chain(...stages));
    this.ok(create);
  }

  ok(command: Command): void {
    // The fixture adds 10 ms.
    this.cluster.nowMs = this.nowMs - 10;
    this.cluster.ok(command);
  }

  set(custom: Record<string, string>): void {
    this.ok({ kind: "index.settings", name, patch: { custom } });
  }

  start(nodeId = "n1"): void {
    this.cluster.assign(name, 0, nodeId);
    this.cluster.start(name, 0);
  }

  decide(index = this.cluster.index(name)): Decision {
    const { state } = this.cluster;
    const facts = factsOf(state, index, this.reported);
    return nextStep(policyOf(state, index), index, facts, this.nowMs);
  }

  /** Returns steps such as "delete 1h", timed from the call, and the cause of the last wait. */
  run(forMs = Infinity): string[] {
    const startMs = this.nowMs;
    const lines: string[] = [];
    while (this.cluster.state.indices.has(name)) {
      const next = this.decide();
      if (next.kind === "snapshot" || next.kind === "proof") throw new Error("no repository");
      if (next.kind !== "wait") {
        this.step(next.kind === "rollover" ? { kind: "rollover", create: nextCreate } : next);
        lines.push(`${next.kind} ${timeValueText(this.nowMs - startMs)}`);
        continue;
      }
      const { untilMs, cause } = next.wait;
      if (untilMs === undefined || untilMs > startMs + forMs) return [...lines, cause];
      expect(untilMs).toBeGreaterThan(this.nowMs);
      this.nowMs = untilMs;
    }
    return lines;
  }

  step(step: Step): void {
    const index = this.cluster.index(name);
    const policyVersion = policyOf(this.cluster.state, index)?.version ?? 0;
    const target = { name, expectedUuid: index.uuid, expectedVersion: index.version };
    this.ok({ kind: "lifecycle.step", epoch: this.cluster.epoch, ...target, policyVersion, step });
  }

  preview(): Timeline {
    const { cluster, reported, nowMs } = this;
    return previewIndex(cluster.state, cluster.index(name), reported.sizes, nowMs);
  }

  warnings(): string[] {
    const { cluster, nowMs } = this;
    return runToEnd(indexWarnings(cluster.state, [cluster.index(name)], () => sizes, nowMs));
  }
}

const keep = (ms: number): Stage[] => [[[], age(ms)], deletion];
const daily: Stage[] = [[[rollover(age(dayMs))], age(30 * dayMs)], deletion];

describe("a rollover", () => {
  it("waits for a document, and the age of the index stands still meanwhile", () => {
    const index = new Managed(daily, writerCreate);
    index.reported = { sizes: undefined, isProven: false };
    expect(index.run()).toEqual(["unknown_size"]);
    index.reported = { sizes: { ...sizes, docsCount: 0 }, isProven: false };
    index.nowMs += 60 * dayMs;
    expect(index.run()).toEqual(["empty"]);
    index.reported = { sizes, isProven: false };
    expect(index.run()).toEqual(["rollover 0d", "transition 29d", "delete 29d"]);
  });

  it.each([
    ["min_doc_count", 5],
    ["min_size", 2_048],
    ["min_primary_shard_size", 1_024],
  ] as const)("is due exactly at %s", (kind, size) => {
    const decide = (value: number): string =>
      new Managed([[[rollover(age(dayMs), { kind, value, text: "x" })]]], writerCreate).decide()
        .kind;
    expect([decide(size), decide(size + 1)]).toEqual(["rollover", "wait"]);
  });

  it.each([
    ["5m", []],
    ["5m", [age(0)]],
    ["5m", [age(dayMs), documents(0)]],
    ["1s", [age(1_000)]],
  ])("of an empty index comes after %s with the conditions %j", (time, conditions) => {
    const action: Action = {
      kind: "rollover",
      conditions,
      copiesAliases: false,
      preventsEmpty: false,
    };
    const index = new Managed([[[action]]], writerCreate);
    index.reported = { sizes: { ...sizes, docsCount: 0 }, isProven: false };
    expect(index.run()).toEqual([`rollover ${time}`, "done"]);
  });

  it("by hand counts as the action", () => {
    const index = new Managed(daily, writerCreate);
    index.ok(nextCreate);
    expect(index.run()).toEqual(["action 0d", "transition 30d", "delete 30d"]);
  });

  const toNext = aliasAdd("logs-2", "logs", { isWriteIndex: true });

  it.each([
    ["its mark", [aliasAdd(name, "logs", { isWriteIndex: false }), toNext]],
    ["the alias", [toNext, aliasRemove(name, "logs")]],
    ["an alias without a mark", [aliasRemove(name, "logs"), aliasAdd("logs-2", "logs")]],
  ])("by moving %s gives the newest documents their full time", (_, actions) => {
    for (const condition of [age(30 * dayMs), age(29 * dayMs, "rollover")]) {
      const index = new Managed([[[rollover(age(dayMs))], condition], deletion], writerCreate);
      index.set({ "index.plugins.index_state_management.rollover_alias": "logs" });
      index.ok(indexCreate("logs-2"));
      index.nowMs += 60 * dayMs;
      index.ok(indexAliases(...actions));
      expect(index.run()).toEqual(["action 0d", "transition 29d", "delete 29d"]);
    }
  });

  it("is not recorded unless another index gets the writes", () => {
    const index = new Managed(daily, writerCreate);
    index.ok(indexCreate("logs-2"));
    index.ok(indexAliases(aliasAdd(name, "other"), aliasAdd("logs-2", "logs")));
    index.ok(indexAliases(aliasAdd(name, "logs", { isWriteIndex: false })));
    expect(index.cluster.index(name).rollovers).toBeUndefined();
  });

  it("that an index has passed blocks it while it is the write index again", () => {
    const keepsOneDay = age(dayMs, "rollover");
    const index = new Managed([[[rollover(age(dayMs))], keepsOneDay], deletion], writerCreate);
    index.run(dayMs);
    index.ok({ kind: "index.delete", name: "logs-2" });
    index.ok(indexAliases(aliasAdd(name, "logs", { isWriteIndex: true })));
    expect(index.decide()).toMatchObject({ wait: { cause: "write_index", isBlocked: true } });
    index.ok(chain([[], keepsOneDay], deletion));
    expect(index.decide()).toMatchObject({ wait: { cause: "condition", isBlocked: false } });
  });

  it("waits for an alias, unless it is skipped", () => {
    const index = new Managed(daily);
    expect(index.run()).toEqual(["rollover_alias"]);
    index.set({ "index.plugins.index_state_management.rollover_alias": "missing" });
    expect(index.preview().end?.message).toContain("[missing] does not write");
    index.set({ "index.plugins.index_state_management.rollover_skip": "true" });
    expect(index.run(0)).toEqual(["action 0d", "condition"]);
  });
});

describe("a name that begins with a dot", () => {
  it.each([
    ["*", undefined],
    ["*_1", undefined],
    [".kibana*", "p"],
  ])("gets from the pattern %s the policy %s", (pattern, expected) => {
    const { cluster } = new Managed(keep(dayMs));
    const { kind, policy } = chain(...keep(dayMs));
    const templates = [{ indexPatterns: [pattern], priority: 1 }];
    cluster.ok({ kind, policy: { ...policy, templates } });
    cluster.ok(indexCreate(".kibana_1"));
    expect(cluster.index(".kibana_1").lifecycle?.policy).toBe(expected);
  });
});

describe("an index waits", () => {
  it.each<Action>([
    readOnly,
    { kind: "force_merge", segmentsCountMax: 1 },
    { kind: "close" },
    { kind: "delete" },
  ])("before $kind while it is the write index", (action) => {
    const index = new Managed([[[action]]], writerCreate);
    expect(index.run()).toEqual(["write_index"]);
    expect(index.warnings()).toEqual([expect.stringContaining("write index of [logs]")]);
    index.ok(nextCreate);
    expect(index.decide().kind).not.toBe("wait");
  });

  it("before replica_count while its replicas expand, or its primary is lost", () => {
    const index = new Managed([[[noReplicas]]], indexCreate(name, { numberOfReplicas: 1 }));
    index.set({ "index.auto_expand_replicas": "0-1" });
    expect(index.run()).toEqual(["auto_expand"]);
    index.set({ "index.auto_expand_replicas": "false" });
    expect(index.decide().kind).toBe("action");
    index.start();
    index.ok(nodeOffline("n1"));
    expect(index.run()).toEqual(["lost_primary"]);
  });

  it.each([{ zone: "b" }, { _tier: "warm" }])("for moves to %o until a transition is due", (to) => {
    const index = new Managed([[[moveTo(to), readOnly], age(dayMs)], deletion]);
    index.start();
    expect(index.run(0)).toEqual(["action 0d", "moves"]);
    expect(index.run()).toEqual(["action 1d", "transition 1d", "delete 1d"]);
  });

  it("as blocked for the age of a rollover that cannot happen", () => {
    const index = new Managed([[[], age(dayMs, "rollover")], deletion]);
    expect(index.decide()).toMatchObject({ wait: { cause: "rollover_alias", isBlocked: true } });
  });

  it.each<[string, Stage]>([
    ["read_only", [[readOnly]]],
    ["min_doc_count", [[rollover(documents(1))]]],
    ["min_doc_count", [[], documents(1)]],
  ])("at %s on a Go data node", (field, stage) => {
    const index = new Managed([stage, deletion], writerCreate);
    index.ok(nodeRegister("go", { capabilities: [], grpcPort: 1 }));
    index.start("go");
    expect(index.run()).toEqual(["unsupported"]);
    const reasonFor = (one: Stage): string | undefined =>
      unsupportedReason(
        index.cluster.state,
        index.cluster.index(name),
        chain(one, deletion).policy,
      );
    expect(reasonFor(stage)).toContain(`[${field}]`);
    expect(reasonFor([[snapshot]])).toContain("[snapshot]");
    expect(reasonFor([[noReplicas], age(1)])).toBeUndefined();
  });
});

describe("a deletion", () => {
  const announced = ["announce 0d", "transition 1h", "delete 1h"];

  it.each([
    [10 * minuteMs, ["transition 0d", "delete 0d"]],
    [10 * minuteMs + 1, announced],
  ])("that is %i ms late has the steps %j", (lateMs, steps) => {
    const index = new Managed(keep(dayMs));
    index.nowMs += dayMs + lateMs;
    expect(index.run()).toEqual(steps);
  });

  it("adds up the delays before and after its transition", () => {
    const index = new Managed(keep(dayMs));
    index.nowMs += dayMs + 6 * minuteMs;
    index.step({ kind: "transition", to: "s1" });
    index.nowMs += 6 * minuteMs;
    expect(index.run()).toEqual(["announce 0d", "delete 1h"]);
  });

  it.each<[string, Stage[]]>([
    ["an age", keep(30 * minuteMs)],
    ["a size", [[[], documents(1)], deletion]],
    ["no condition", [[[]], deletion]],
    ["a state in between", [[[], age(minuteMs)], [[readOnly]], deletion]],
    ["a short stay in between", [[[], age(minuteMs)], [[], age(minuteMs, "state")], deletion]],
  ])("after an edit to %s waits in its state, where a revert saves the index", (_, stages) => {
    const index = new Managed(keep(30 * dayMs));
    index.nowMs += 30 * minuteMs;
    index.ok(chain(...stages));
    expect(index.warnings()).toEqual([expect.stringMatching(/first \[logs-1\] in 6[01] min/)]);
    expect(index.run(hourMs - 1)).toEqual(["announce 0d", "late_deletion"]);
    index.ok(chain(...keep(30 * dayMs)));
    expect(index.run(29 * dayMs)).toEqual(["condition"]);
    expect(index.warnings()).toEqual([]);
  });

  it("is announced again after an edit, and after jumps of the clock", () => {
    const index = new Managed(keep(minuteMs));
    index.nowMs += dayMs;
    index.run(0);
    index.nowMs += 59 * minuteMs;
    index.ok(chain(...keep(2 * minuteMs)));
    expect(index.run(0)).toEqual(["announce 0d", "late_deletion"]);
    index.nowMs -= hourMs;
    expect(index.decide().kind).toBe("announce");
    index.nowMs += dayMs;
    expect(index.run()).toEqual(announced);
  });

  it("is announced only after its block is removed", () => {
    const index = new Managed(keep(minuteMs));
    index.set({ "index.blocks.delete": "true" });
    index.nowMs += dayMs;
    expect(index.run()).toEqual(["delete_block"]);
    index.set({ "index.blocks.delete": "false" });
    expect(index.run()).toEqual(announced);
  });

  it("is announced when an undeleted index is resumed", () => {
    const index = new Managed(keep(minuteMs));
    index.start();
    const { uuid } = index.cluster.index(name);
    index.run();
    index.ok({ kind: "index.undelete", uuid, withoutAliases: false });
    expect(index.run()).toEqual(["paused"]);
    index.ok({ kind: "lifecycle.retry", indices: [{ name }] });
    expect(index.run()).toEqual(["announce 0d", "delete 1h"]);
  });

  it("waits for an age that was raised after the transition", () => {
    const index = new Managed(keep(minuteMs));
    index.nowMs += minuteMs;
    index.step({ kind: "transition", to: "s1" });
    index.nowMs += 59 * minuteMs;
    index.ok(chain(...keep(dayMs)));
    expect(index.run()).toEqual(["announce 23h", "delete 1d"]);
  });

  it.each<[string, Stage[]]>([
    ["one state", [[[]]]],
    ["two states", [[[]], [[]]]],
    ["a short stay", [[[], age(minuteMs, "state")]]],
  ])("waits for an age that was raised %s before it", (_, between) => {
    const stages = (ms: number): Stage[] => [[[], age(ms)], ...between, deletion];
    const index = new Managed(stages(minuteMs));
    index.nowMs += minuteMs;
    index.step({ kind: "transition", to: "s1" });
    index.nowMs += hourMs;
    index.ok(chain(...stages(30 * dayMs)));
    expect(index.run(29 * dayMs)).toEqual(["condition"]);
    expect(index.run().at(-1)).toContain("delete");
  });

  it("waits for no age if an operator has chosen its state", () => {
    const index = new Managed(keep(dayMs));
    index.ok({ kind: "lifecycle.change", indices: [{ name }], policy: "p", state: "s1" });
    expect(index.run()).toEqual(["announce 0d", "delete 1h"]);
  });

  it("after a snapshot needs a write block, and then a proof", () => {
    const index = new Managed(keep(minuteMs));
    index.nowMs += minuteMs;
    index.step({ kind: "transition", to: "s1" });
    const decide = (): string => {
      const stored = index.cluster.index(name);
      const record = assertDefined(stored.lifecycle, "the index has a policy");
      const lifecycle = { ...record, snapshot: { repository: "r", name: "s", id: "i" } };
      return index.decide({ ...stored, lifecycle }).kind;
    };
    expect(decide()).toBe("blockWrites");
    index.set({ "index.blocks.write": "true" });
    expect(decide()).toBe("proof");
    index.reported = { sizes, isProven: true };
    expect(decide()).toBe("delete");
  });
});

function randomStages(random: Random): Stage[] {
  const pick = <T>(...items: T[]): T => assertDefined(items[random.below(items.length)], "an item");
  const ms = (): number => pick(0, minuteMs, 20 * minuteMs, dayMs, 30 * dayMs);
  const stage = (actions: Action[]): Stage =>
    pick<Stage>(
      [actions],
      [actions, documents(1)],
      [actions, age(ms())],
      [actions, age(ms(), "state")],
      [actions, age(ms(), "rollover")],
    );
  const actions = (): Action[] => pick([], [noReplicas, readOnly], [rollover(age(ms()))]);
  const first = pick(actions(), [rollover(age(ms()))], [rollover(documents(1))]);
  return [stage(first), stage(actions()), stage(actions()), deletion];
}

describe("the preview", () => {
  it("has the steps of a real run, for random policies and edits", () => {
    let deletedCount = 0;
    for (let seed = 1; seed <= 100; seed += 1) {
      const random = createRandom(seed);
      const index = new Managed(randomStages(random), writerCreate);
      if (random.below(2) === 0) index.run(0);
      index.nowMs += random.below(3) * dayMs;
      if (random.below(2) === 0) index.ok(chain(...randomStages(random)));
      const { steps, end } = index.preview();
      const predicted = steps.map(({ kind, text, atMs = NaN }) => {
        const isStep = text === "roll over" || ["transition", "announce", "delete"].includes(kind);
        return `${isStep ? kind : "action"} ${timeValueText(atMs - index.nowMs)}`;
      });
      expect(index.run(), `seed ${String(seed)}`).toEqual([
        ...predicted,
        ...(end ? [end.cause] : []),
      ]);
      if (end === undefined) deletedCount += 1;
    }
    expect(deletedCount).toBeGreaterThan(50);
  });

  it("gives times relative to a size that is not reached", () => {
    const stages: Stage[] = [[[rollover(documents(9))], age(dayMs, "rollover")], deletion];
    const waitsFor = { message: "waiting for a document count of 9 (now 5)" };
    expect(new Managed(stages, writerCreate).preview().steps).toMatchObject([
      { kind: "rollover", atMs: undefined, afterMs: 0, waitsFor },
      { kind: "transition", atMs: undefined, afterMs: dayMs, waitsFor: undefined },
      { kind: "delete", atMs: undefined, afterMs: dayMs },
    ]);
  });

  it("has dates for a new index without documents, and the settings after each step", () => {
    const actions = [rollover(age(dayMs), documents(9)), moveTo({ _tier: "warm" })];
    const index = new Managed([[actions]], writerCreate);
    index.reported = { sizes: undefined, isProven: false };
    const custom = { "index.routing.allocation.require._tier": "warm" };
    expect(index.preview().steps).toMatchObject([
      { atMs: 2 * dayMs, earlierIf: "a document count of 9 (now unknown)" },
      { atMs: 2 * dayMs, text: "move to tier warm", index: { settings: { custom } } },
    ]);
  });

  it("gives times relative to the start of stopped policies", () => {
    const index = new Managed(keep(dayMs));
    const changes = { "plugins.index_state_management.enabled": "false" };
    index.ok({ kind: "cluster.settings", changes });
    expect(index.run()).toEqual(["disabled"]);
    expect(index.preview().steps).toMatchObject([
      { atMs: undefined, afterMs: dayMs, waitsFor: { cause: "disabled" } },
      { kind: "delete", afterMs: dayMs },
    ]);
  });
});

describe("the warnings about a policy", () => {
  it.each<[string[], Stage[]]>([
    [[], daily],
    [["due at once"], [[[]], [[rollover()]]]],
    [[], [[[], age(dayMs)], [[rollover()]]]],
    [[], [[[rollover(documents(9))], age(dayMs, "rollover")], deletion]],
    [["[min_rollover_age]"], [[[rollover(documents(9))], age(dayMs)], [[snapshot]], deletion]],
    [["[read_only] of state [s1]"], [[[]], [[readOnly, rollover(age(dayMs))]]]],
    [["[force_merge]"], [[[{ kind: "force_merge", segmentsCountMax: 1 }]]]],
    [
      ["[index_priority]", "[retry]"],
      [[[{ kind: "index_priority", priority: 1, storedJson: "{}" }]]],
    ],
  ])("name %j", (parts, stages) => {
    const expected = parts.map((part): unknown => expect.stringContaining(part));
    expect(policyWarnings(chain(...stages).policy)).toEqual(expected);
  });
});
