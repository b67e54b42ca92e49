/** Data streams in the state. After each command, the fixture checks the write index. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";

import { restoredFields } from "../../../../src/master/api/operations/adoption-plan.js";
import { canonicalJson } from "../../../../src/common/base/canonical-json.js";
import { runToEnd } from "../../../../src/common/base/steps.js";
import type { Command } from "../../../../src/master/state/commands.js";
import {
  nextStreamMark,
  templateFor,
} from "../../../../src/master/state/indices/apply-templates.js";
import {
  findStream,
  nextGeneration,
  streamNames,
} from "../../../../src/master/state/streams/streams.js";
import {
  aliasAdd,
  aliasRemove,
  engineNode,
  indexAdopt,
  indexAliases,
  indexCreate,
  nodeRegister,
} from "../../../support/state/commands.js";
import { backing, backingCreate, lifecycleSet } from "../../../support/state/lifecycle-commands.js";
import { clusterWithRepository, indexRestore } from "../../../support/state/snapshot-commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const [first, second] = [backing(1).name, backing(2).name];
const deletion = { kind: "stream.delete", names: ["logs"] } as const;

function withStream(): StateFixture {
  const cluster = clusterWithRepository();
  for (const command of [lifecycleSet({ hot: [] }), backingCreate(1), backingCreate(2)])
    cluster.ok(command);
  return cluster;
}

function generations({ state }: StateFixture): number[] | undefined {
  return findStream(state, "logs")?.indices.map(({ stream }) => stream.generation);
}

function templateSet(name: string, fields: object): Command {
  const body = canonicalJson({ index_patterns: ["logs*"], ...fields }, 10) ?? "";
  return { kind: "template.set", template: "index", name, body, mustBeNew: false };
}

describe("a data stream", () => {
  it("consists of hidden indices, and records each rollover", () => {
    const cluster = withStream();
    expect([streamNames(cluster.state), generations(cluster)]).toEqual([["logs"], [1, 2]]);
    expect(cluster.index(second).settings.custom).toEqual({ "index.hidden": "true" });
    expect(cluster.index(first).rollovers?.["logs"]?.atMs).toBe(cluster.nowMs);
    cluster.rejects(backingCreate(1), "index_already_exists");
    cluster.rejects(backingCreate(2), "version_conflict");
    cluster.ok(indexCreate(backing(3).name));
    expect(nextGeneration(cluster.state, "logs")).toBe(4);
  });

  it("continues above its dangling indices, also those of a stopped node", () => {
    const cluster = withStream();
    const names = [backing(4).name, ".ds-logs-000009-000001", ".ds-new-000007"];
    const dangling = names.map((indexName) => ({ indexName, indexUuid: indexName, shard: 0 }));
    const next = (): number[] => ["logs", "new"].map((name) => nextGeneration(cluster.state, name));
    cluster.ok({ kind: "node.dangling", epoch: 1, nodeId: "n2", dangling });
    expect(next()).toEqual([5, 8]);
    cluster.ok({ kind: "node.unregister", nodeId: "n2" });
    expect(next()).toEqual([5, 8]);
  });

  it("keeps its name, its alias and its write index", () => {
    const cluster = withStream();
    cluster.ok(indexCreate("other"));
    const aliases = { logs: "" };
    const commands: readonly Command[] = [
      indexCreate("logs"),
      indexCreate("x", {}, { aliases }),
      indexCreate("x", {}, { rollover: { alias: "logs", indexName: second } }),
      { ...backingCreate(3), name: "x" },
      indexAdopt("x", ["n1"], { aliases }),
      indexRestore(cluster.state, { name: "x", aliases }),
      indexAliases(aliasAdd("other", "logs")),
      indexAliases(aliasAdd(first, "logs")),
      indexAliases(aliasRemove(first, "logs")),
      indexAliases({ action: "removeIndex", indexName: second }),
      { kind: "index.delete", name: second },
      { kind: "index.state", name: second, state: "closed" },
    ];
    for (const command of commands) cluster.rejects(command, "invalid_argument");
    cluster.ok({ kind: "index.delete", name: first });
    expect(generations(cluster)).toEqual([2]);
  });

  it.each([indexCreate("logs"), indexCreate("x", {}, { aliases: { logs: "" } })])(
    "cannot take a name of the index $name",
    (command) => {
      const cluster = clusterWithRepository();
      cluster.ok(command);
      expect(cluster.rejects(backingCreate(1), "invalid_argument").message).toContain(
        "has the name of",
      );
    },
  );

  it("needs nodes that support it, and stays on their engine", () => {
    const withoutEngine = StateFixture.withNodes(1);
    withoutEngine.upgrade();
    expect(withoutEngine.rejects(backingCreate(1), "wrong_state").message).toContain(
      "start a quidditch-node",
    );
    const cluster = clusterWithRepository();
    cluster.ok(engineNode("n1", 2));
    expect(cluster.rejects(backingCreate(1), "wrong_state").message).toContain("node [n1]");
    cluster.ok(nodeRegister("n1"));
    cluster.ok(backingCreate(1));
    const assignment = {
      action: "assign",
      slot: 0,
      nodeId: "n1",
      allocationId: "a",
      source: "empty",
    } as const;
    cluster.rejects(cluster.assignCommand(first, assignment), "wrong_state");
    cluster.assign(first, 0, "n2");
    expect(cluster.index(first)).toMatchObject({ engineKind: "sqlite-1", formats: { current: 2 } });
  });

  it("is deleted as a whole or not at all, and returns with paused indices", () => {
    const cluster = withStream();
    const uuids = [first, second].map((name) => cluster.index(name).uuid);
    const block = (value: string): Command => ({
      kind: "index.settings",
      name: second,
      patch: { custom: { "index.blocks.delete": value } },
    });
    cluster.ok(block("true"));
    cluster.rejects(deletion, "wrong_state");
    cluster.ok(block("false"));
    cluster.rejects({ ...deletion, names: ["logs", "missing"] }, "index_not_found");
    cluster.ok(deletion);
    expect(cluster.state.indices.size).toBe(0);
    for (const uuid of uuids) cluster.ok({ kind: "index.undelete", uuid, withoutAliases: true });
    expect(generations(cluster)).toEqual([1, 2]);
    expect(cluster.index(first).lifecycle?.paused).toBe(true);
  });

  it.each([true, false])(
    "renews the rollover time of an index that was resumed: %s",
    (isResumed) => {
      const cluster = withStream();
      const [older, newer] = [cluster.index(first), cluster.index(second)];
      const rolledAtMs = cluster.nowMs;
      cluster.ok(deletion);
      cluster.ok({ kind: "index.undelete", uuid: older.uuid, withoutAliases: false });
      if (isResumed) cluster.ok({ kind: "lifecycle.retry", indices: [{ name: first }] });
      cluster.ok({ kind: "index.undelete", uuid: newer.uuid, withoutAliases: false });
      const atMs = isResumed ? cluster.nowMs : rolledAtMs;
      expect(cluster.index(first).rollovers).toMatchObject({ logs: { atMs } });
    },
  );

  it("can roll over from a closed index that an undelete has made its write index", () => {
    const cluster = withStream();
    const { uuid } = cluster.index(first);
    cluster.ok({ kind: "index.state", name: first, state: "closed" });
    cluster.ok(deletion);
    cluster.ok({ kind: "index.undelete", uuid, withoutAliases: false });
    expect(findStream(cluster.state, "logs")?.writeIndex.state).toBe("closed");
    cluster.ok(backingCreate(2));
    expect(findStream(cluster.state, "logs")?.writeIndex.state).toBe("open");
  });

  it("takes a restored index back, unless that is renamed", () => {
    const cluster = withStream();
    const { aliases, settings, lifecycle } = cluster.index(first);
    const restore = indexRestore(cluster.state, { ...backing(5), aliases, settings, lifecycle });
    cluster.ok(restore);
    cluster.ok({ ...restore, name: "copy" });
    expect(generations(cluster)).toEqual([1, 2, 5]);
    expect(cluster.index(restore.name).lifecycle?.paused).toBe(true);
    const copy = cluster.index("copy");
    expect([copy.stream, copy.aliases, copy.settings.custom]).toEqual([undefined, {}, {}]);
  });

  it("is rebuilt from the records of data nodes, without its template and policy", () => {
    const lost = withStream();
    const cluster = clusterWithRepository();
    for (const name of [second, first]) {
      const { state } = cluster;
      const { fields, warnings } = restoredFields(lost.index(name), { state, before: state });
      cluster.ok({ ...indexAdopt(name.slice(1), ["n1"], fields), name });
      expect(warnings).toEqual(name === second ? [expect.stringContaining("template [t]")] : []);
    }
    expect(generations(cluster)).toEqual([1, 2]);
    const retry = { kind: "lifecycle.retry", indices: [{ name: second }] } as const;
    cluster.rejects(retry, "policy_not_found");
    cluster.ok(lifecycleSet({ other: [] }));
    cluster.rejects(retry, "invalid_argument");
    cluster.ok({ ...retry, state: "other" });
    expect(cluster.index(second).lifecycle?.paused).toBeUndefined();
  });

  it("has one write index after any order of commands", async () => {
    const base = withStream();
    const accepted = new Set<number>();
    const move = fc.tuple(fc.nat(7), fc.integer({ min: 1, max: 4 }));
    const property = fc.property(fc.array(move, { minLength: 25, maxLength: 25 }), (moves) => {
      const cluster = StateFixture.from(base.state, base);
      cluster.isThorough = false;
      for (const [choice, generation] of moves) {
        const { name, stream } = backing(generation);
        const uuid = cluster.state.tombstones.sortedValues()[generation - 1]?.indexUuid ?? "none";
        const commands: readonly Command[] = [
          backingCreate(generation),
          { kind: "index.delete", name },
          { kind: "index.state", name, state: "closed" },
          { kind: "index.undelete", uuid, withoutAliases: false },
          { kind: "index.undelete", uuid, withoutAliases: false, name },
          indexRestore(cluster.state, { name, stream }),
          indexRestore(cluster.state, { name }),
        ];
        if (cluster.apply(commands[choice] ?? deletion).result.ok) accepted.add(choice);
      }
    });
    await fc.assert(property, { seed: 1, numRuns: 40 });
    expect(accepted.size).toBe(8);
  });
});

describe("the template of a data stream", () => {
  function mappingOf(fields: object): unknown {
    const cluster = clusterWithRepository();
    cluster.ok(templateSet("t", fields));
    const mark = runToEnd(nextStreamMark("logs", cluster.state));
    return runToEnd(templateFor(first, cluster.state, mark)).mapping;
  }

  it("maps the timestamp as a date", () => {
    const typed = (type: string): object => ({ properties: { "@timestamp": { type } } });
    const given = (type: string): object => ({
      data_stream: {},
      template: { mappings: typed(type) },
    });
    expect(mappingOf({ data_stream: {} })).toEqual(typed("date"));
    expect(mappingOf(given("date_nanos"))).toEqual(typed("date_nanos"));
    expect(mappingOf({ data_stream: { timestamp_field: { name: "a.b" } } })).toMatchObject({
      properties: { a: { properties: { b: { type: "date" } } } },
    });
    expect(() => mappingOf(given("long"))).toThrow("has the type [long]");
    expect(() => mappingOf({})).toThrow("add [data_stream]");
    expect(() => mappingOf({ index_patterns: ["x"] })).toThrow("no matching index template");
  });

  it("stays until another template for streams replaces it", () => {
    const cluster = withStream();
    const remove = { kind: "template.delete", template: "index", names: ["t"] } as const;
    cluster.ok(templateSet("t", { data_stream: {} }));
    const narrowed = templateSet("t", { data_stream: {}, index_patterns: ["x"] });
    for (const command of [
      remove,
      narrowed,
      templateSet("t", {}),
      templateSet("u", { priority: 1 }),
    ]) {
      expect(cluster.rejects(command, "invalid_argument").message).toContain("data stream [logs]");
    }
    cluster.ok(templateSet("u", { data_stream: {}, priority: 1 }));
    cluster.ok(remove);
  });
});
