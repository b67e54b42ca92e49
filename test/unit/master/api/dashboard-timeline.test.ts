/** Tests how the dashboard's timeline merges the journal with the histories in the state. */
import { describe, expect, it } from "vitest";

import { eventsListedCount } from "../../../../src/master/api/dashboard/limits.js";
import type { Timeline } from "../../../../src/master/api/dashboard/responses.js";
import { limits } from "../../../../src/common/model/limits.js";
import { moveKey } from "../../../../src/common/model/model.js";
import { type RunningDashboard, startDashboard } from "../../../support/api/start-dashboard.js";

const enable = "cluster.routing.allocation.enable";

async function linesOf({ get }: RunningDashboard, query = ""): Promise<string[]> {
  const { rows } = await get<Timeline>(`timeline?${query}`);
  return rows.map(({ subject, text }) => `${subject} ${text}`.trim());
}

/** The nodes n1 and n2 join, n2 receives two primaries, and then n2 is lost. */
async function withLostNode(): Promise<RunningDashboard> {
  const dashboard = await startDashboard();
  const { setup } = dashboard;
  setup.registerNodes("n1", "n2");
  for (const name of ["a", "b"]) setup.createStartedIndex(name, ["n2"]);
  setup.loseNode("n2");
  return dashboard;
}

describe("the dashboard's timeline", () => {
  it("derives node, index and shard events from the cluster state alone, newest first", async () => {
    expect(await linesOf(await withLostNode())).toEqual([
      "2 copies (a/0 and b/0) lost on n2: node n2 is offline: silent",
      "n2 became offline: silent",
      "b copy of shard 0 allocated on n2: test",
      "b was created with 1 shard",
      "a copy of shard 0 allocated on n2: test",
      "a was created with 1 shard",
      "n2 joined",
      "n1 joined",
    ]);
  });

  it.each([
    ["kind=index", ["b was created with 1 shard", "a was created with 1 shard"]],
    ["node=n1", ["n1 joined"]],
    ["find=n2+became", ["n2 became offline: silent"]],
    ["find=BECAME", ["n2 became offline: silent"]],
    ["index=a&find=lost", ["a copy of shard 0 lost on n2: node n2 is offline: silent"]],
    ["node=constructor", []],
  ])("lists only the events that match the search filter '%s'", async (query, lines) => {
    expect(await linesOf(await withLostNode(), query)).toEqual(lines);
  });

  it("includes the events at the time `until`, and no later ones", async () => {
    const dashboard = await withLostNode();
    const untilMs = dashboard.controlPlane.state.nodes.get("n2")?.joinedAtMs;
    const lines = await linesOf(dashboard, `until=${String(untilMs)}`);
    expect(lines).toEqual(["n2 joined", "n1 joined"]);
  });

  it("lists an event only once if it is in both the master's event journal and the cluster state", async () => {
    const dashboard = await withLostNode();
    const atMs = dashboard.controlPlane.state.nodes.get("n1")?.joinedAtMs ?? 0;
    dashboard.journal.add({ atMs, kind: "node", subject: "n1", text: "joined at 10.0.0.1:9303" });
    expect(await linesOf(dashboard, "node=n1")).toEqual(["n1 joined at 10.0.0.1:9303"]);
  });

  it("paginates events with equal timestamps without gaps or duplicates", async () => {
    const dashboard = await startDashboard();
    const names = Array.from({ length: eventsListedCount + 9 }, (_, at) => `m${String(at)}`);
    for (const subject of names)
      dashboard.journal.add({ atMs: 5, kind: "leader", subject, text: "" });
    const second = await linesOf(dashboard, `from=${String(eventsListedCount)}`);
    expect([...(await linesOf(dashboard)), ...second]).toEqual(names.toReversed());
  });

  it("shows the number of lost shard copies as 'at least N' if older records were discarded", async () => {
    const dashboard = await withLostNode();
    const { controlPlane } = dashboard;
    // Of the four records, the two of the loss become the oldest that the history retains.
    const { state } = controlPlane;
    expect(state.moves.get(moveKey(3))?.event).toBe("lost");
    controlPlane.state = { ...state, lastMoveSeq: limits.moveRecordsCountMax + 2 };
    expect(await linesOf(dashboard, "kind=copy")).toEqual([
      "at least 2 copies (a/0 and b/0) lost on n2: node n2 is offline: silent",
    ]);
  });

  it("shows when a temporary setting expires, and when it becomes permanent", async () => {
    const dashboard = await startDashboard();
    const { setup, controlPlane } = dashboard;
    const change = { kind: "cluster.settings", changes: { [enable]: "none" } } as const;
    setup.commit({ ...change, expiresInMs: 60_000 });
    const end = new Date(controlPlane.state.settingsHistory.expiries[enable]?.atMs ?? 0);
    setup.commit(change);
    expect(await linesOf(dashboard)).toEqual([
      `${enable} keeps the value none, without an expiry`,
      `${enable} was changed from its default to none, until ${end.toISOString()}`,
    ]);
  });

  it("omits the intermediate steps of a rolling restart", async () => {
    const dashboard = await startDashboard();
    for (const value of ["first", "second", null]) {
      const changes = { "cluster.metadata.rollout.0": value };
      dashboard.setup.commit({ kind: "cluster.settings", changes });
    }
    expect(await linesOf(dashboard)).toEqual(["ended a rollout", "started a rollout"]);
  });

  it.each(["kind=other", "until=03:12", "from=-1"])(
    "returns status 400 for the invalid query parameter '%s'",
    async (query) => {
      const { request } = await startDashboard();
      expect((await request(`timeline?${query}`)).status).toBe(400);
    },
  );
});
