/** Tests the data of the dashboard's pages for an index, a shard, settings and deleted indices. */
import { describe, expect, it } from "vitest";

import { deletedIndexPage } from "../../../../src/master/api/dashboard/changes.js";
import { rowsPerPageCount, valueLengthMax } from "../../../../src/master/api/dashboard/limits.js";
import type {
  DeletedIndexRow,
  Explanation,
  FieldRow,
  IndexDetails,
  Overview,
  Page,
  SettingRow,
} from "../../../../src/master/api/dashboard/responses.js";
import { parseAdminArguments } from "../../../../src/cli/command-line/arguments.js";
import { startDashboard } from "../../../support/api/start-dashboard.js";
import { countedSteps } from "../../../support/counted-steps.js";
import { aliasAdd, indexAliases, indexCreate } from "../../../support/state/commands.js";

describe("the dashboard's page for an index", () => {
  it("has its size, its settings and its aliases with their options", async () => {
    const { setup, get } = await startDashboard();
    setup.registerNodes("n1", "n2");
    setup.createStartedIndex("logs", ["n1", "n2"]);
    const writing = aliasAdd("logs", "current", { isWriteIndex: true });
    setup.commit(indexAliases(writing, aliasAdd("logs", "constructor")));
    const index = await get<IndexDetails>("index?index=logs");
    expect(index).toMatchObject({ docsCount: 5, primaryBytes: 700, totalBytes: 1_400 });
    expect(index.settings).toContainEqual({ name: "index.number_of_replicas", value: "1" });
    expect(index.aliases).toEqual([
      { name: "constructor", value: "" },
      { name: "current", value: "receives the writes" },
    ]);
  });

  it("shows no size for a closed index", async () => {
    const { setup, get } = await startDashboard();
    setup.registerNodes("n1");
    setup.createStartedIndex("logs", ["n1"]);
    setup.commit({ kind: "index.state", name: "logs", state: "closed" });
    expect(await get("index?index=logs")).toMatchObject({ isOpen: false, docsCount: null });
  });

  it.each(["index", "fields", "explanation"])(
    "gets status 404 from the '%s' endpoint if the index does not exist",
    async (route) => {
      const { request } = await startDashboard();
      expect((await request(`${route}?index=__proto__`)).status).toBe(404);
    },
  );
});

describe("the dashboard's list of the fields of an index", () => {
  async function fieldsOf(properties: string, query = ""): Promise<readonly FieldRow[]> {
    const { setup, get } = await startDashboard();
    setup.commit(indexCreate("logs", {}, { mappings: `{"properties":${properties}}` }));
    return (await get<Page<FieldRow>>(`fields?index=logs${query}`)).rows;
  }

  it("marks guessed fields, and those with mixed values", async () => {
    const code = { meta: { guessed: "mixed" }, type: "long" };
    const note = { fields: { raw: { type: "keyword" } }, meta: { guessed: "true" }, type: "text" };
    expect(await fieldsOf(JSON.stringify({ code, note }))).toEqual([
      { name: "code", type: "long", value: "", guess: "mixed" },
      { name: "note", type: "text", value: "", guess: "fits" },
      { name: "note.raw", type: "keyword", value: "", guess: "fits" },
    ]);
  });

  it("shows a nested field with its dotted path and its exact mapping parameters", async () => {
    const id = '{"null_value":1524753829371840599,"type":"long"}';
    expect(await fieldsOf(`{"constructor":{"properties":{"id":${id}}}}`)).toEqual([
      { name: "constructor", type: "object", value: "" },
      { name: "constructor.id", type: "long", value: "null_value: 1524753829371840599" },
    ]);
  });

  it("finds a multi-field by the name that queries use", async () => {
    const title = '{"fields":{"raw":{"ignore_above":256,"type":"keyword"}},"type":"text"}';
    expect(await fieldsOf(`{"title":${title}}`, "&find=title.raw")).toEqual([
      { name: "title.raw", type: "keyword", value: "ignore_above: 256" },
    ]);
  });
});

describe("the dashboard's page for a shard", () => {
  async function withLostReplica(): ReturnType<typeof startDashboard> {
    const dashboard = await startDashboard();
    dashboard.setup.registerNodes("n1", "n2");
    dashboard.setup.createStartedIndex("logs", ["n1", "n2"]);
    dashboard.setup.loseNode("n2");
    return dashboard;
  }

  it("explains why a copy is unassigned, with the decision for each node", async () => {
    const { get } = await withLostReplica();
    const { unassigned, problem } = await get<Explanation>("explanation?index=logs&shard=0");
    expect(problem).toBe("");
    expect(unassigned).toMatchObject([{ role: "replica", reason: "its node left (n2)" }]);
    expect(unassigned[0]?.nodes.map(({ name }) => name)).toContain("n1");
  });

  it("shows why a copy is unassigned even if the cluster has no leader", async () => {
    const { controlPlane, get } = await withLostReplica();
    controlPlane.setLeader({ ...controlPlane.leaderView, nodeId: "", isSelf: false });
    expect(await get<Explanation>("explanation?index=logs&shard=0")).toMatchObject({
      problem: "there is no leader",
      unassigned: [{ reason: "its node left (n2)", nodes: [] }],
    });
  });

  it.each(["1", "-1", "x"])(
    "returns status 400 for the invalid shard number '%s'",
    async (shard) => {
      const { request } = await withLostReplica();
      expect((await request(`explanation?index=logs&shard=${shard}`)).status).toBe(400);
    },
  );
});

it("the dashboard lists changed cluster settings with their author and expiry time", async () => {
  const { setup, get } = await startDashboard();
  const enable = "cluster.routing.allocation.enable";
  const author = { owner: "ann", origin: "admin" };
  setup.commit(
    { kind: "cluster.settings", changes: { [enable]: "none" }, author, expiresInMs: 60_000 },
    { kind: "cluster.settings", changes: { "cluster.metadata.note": "x".repeat(9_000) } },
    { kind: "cluster.settings", changes: { "cluster.metadata.rollout.0": "{}" } },
  );
  const [note, expiring, ...others] = (await get<Page<SettingRow>>("settings")).rows;
  expect(note?.value).toHaveLength(valueLengthMax);
  expect(expiring).toMatchObject({ name: enable, value: "none", change: { owner: "ann" } });
  expect(expiring?.expiry).toEqual({ atMs: (expiring?.change?.atMs ?? 0) + 60_000, value: "all" });
  expect(others).toEqual([]);
  expect((await get<Overview>("overview")).changedSettingsCount).toBe(2);
});

describe("the dashboard's list of deleted indices", () => {
  async function withDeleted(names: readonly string[]): ReturnType<typeof startDashboard> {
    const dashboard = await startDashboard();
    const { setup } = dashboard;
    setup.registerNodes("n1");
    for (const name of names) {
      setup.createStartedIndex(name, ["n1"]);
      setup.commit({ kind: "index.delete", name });
    }
    return dashboard;
  }

  it("suggests restoring by UUID if two indices have the same name", async () => {
    const { get } = await withDeleted(["logs", "logs", "shop"]);
    const { rows } = await get<Page<DeletedIndexRow>>("deleted");
    const commands = rows.map(({ restoreCommand }) => restoreCommand);
    const words = ["shop", rows[1]?.uuid ?? "", rows[2]?.uuid ?? ""];
    expect(commands).toEqual(words.map((word) => `index undelete ${word}`));
    for (const line of commands) expect(() => parseAdminArguments(line.split(" "))).not.toThrow();
  });

  it("shows how many shards of each index have no copy on a running node", async () => {
    const { setup, get } = await withDeleted(["logs"]);
    setup.loseNode("n1");
    const { rows } = await get<Page<DeletedIndexRow>>("deleted");
    expect(rows).toMatchObject([{ shardsCount: 1, unavailableCount: 1 }]);
  });

  it("is built incrementally, so that other requests can run after each row", async () => {
    const names = Array.from({ length: rowsPerPageCount }, (_, at) => `i${String(at)}`);
    const { controlPlane } = await withDeleted(names);
    const steps = deletedIndexPage(controlPlane.state, { from: 0, find: "" });
    expect(countedSteps(steps).stepsCount).toBeGreaterThanOrEqual(rowsPerPageCount);
  });
});
