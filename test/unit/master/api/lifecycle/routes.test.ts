/** The routes under `/_plugins/_ism`. All tests share one server, and each has its own names. */
import { afterAll, beforeAll, expect, it } from "vitest";

import { pageIndicesCountMax } from "../../../../../src/master/api/operations/lifecycle/limits.js";
import { HttpHarness, type JsonResponse } from "../../../../support/api/http-harness.js";
import { ismPolicy, ismState, ismTransition } from "../../../../support/api/ism-policies.js";
import { indexCreate } from "../../../../support/state/commands.js";

const server = new HttpHarness();
// One second after the date with which the fake log stamps its entries.
server.clock.wallOffsetMs = 1_700_000_001_000 - server.clock.wallMs();
beforeAll(() => server.start());
afterAll(() => server.stop());

function ism(request: string, body?: unknown): Promise<JsonResponse> {
  return server.sendJson(request.replace(" ", " /_plugins/_ism/"), body);
}

function closingAfter(age: string): { policy: object } {
  return ismPolicy([
    ismState("new", [], ismTransition("old", age)),
    ismState("old", [{ close: {} }]),
  ]);
}

it("a change of a policy needs its sequence number", async () => {
  expect(await ism("PUT policies/one", closingAfter("1d"))).toMatchObject({
    status: 201,
    json: { _id: "one", policy: { policy: { policy_id: "one", ism_template: null } } },
  });
  const { _seq_no: seqNo } = (await ism("GET policies/one")).json as { _seq_no: number };
  const current = `if_seq_no=${seqNo}&if_primary_term=1`;
  for (const [query, status] of [
    ["", 409],
    [`if_seq_no=${seqNo}`, 400],
    [`if_seq_no=${seqNo}&if_primary_term=2`, 409],
    ["if_seq_no=0&if_primary_term=1", 409],
    [current, 200],
    [current, 409],
  ] as const) {
    expect((await ism(`PUT policies/one?${query}`, closingAfter("2d"))).status, query).toBe(status);
  }
  expect((await ism("GET policies?queryString=on*")).json).toMatchObject({
    policies: [closingAfter("2d")],
    total_policies: 1,
  });
  expect((await ism("DELETE policies/one")).json).toMatchObject({ result: "deleted" });
  expect((await ism("HEAD policies/one")).status).toBe(404);
});

it("attaches, explains, changes and removes a policy", async () => {
  for (const name of ["a1", "a2"]) server.controlPlane.accept(indexCreate(name));
  await ism("PUT policies/two", closingAfter("36500d"));
  const added = await ism("POST add/a1", { policy_id: "two" });
  expect(added.json).toEqual({ updated_indices: 1, failures: false, failed_indices: [] });
  const createdAtMs = server.controlPlane.state.indices.get("a1")?.createdAtMs ?? 0;
  expect((await ism("GET explain/a*?show_policy=true")).json).toMatchObject({
    a1: {
      policy_id: "two",
      state: { name: "new" },
      action: { name: "transition", failed: false },
      info: { message: expect.stringContaining("36500d") as unknown },
      timeline: [
        { state: "old" },
        { action: "close", time_in_millis: createdAtMs + 36_500 * 86_400_000 },
      ],
      policy: { default_state: "new" },
    },
    a2: { "index.plugins.index_state_management.policy_id": null },
    total_managed_indices: 1,
  });
  expect((await ism("GET explain?size=0")).json).toEqual({ total_managed_indices: 1 });
  const change = { policy_id: "two", state: "old", include: [{ state: "new" }], is_safe: false };
  expect((await ism("POST change_policy/a*", change)).json).toMatchObject({ updated_indices: 1 });
  expect((await ism("POST change_policy/a*", change)).json).toMatchObject({ updated_indices: 0 });
  expect((await ism("POST remove/a*")).json).toMatchObject({
    updated_indices: 1,
    failures: true,
    failed_indices: [{ index_name: "a2" }],
  });
});

it("simulates a policy that is not stored, and reports missing indices separately", async () => {
  server.controlPlane.accept(indexCreate("b"));
  const { state } = server.controlPlane;
  const missing = { index_name: "none", error: "no such index [none]" };
  const found = {
    is_managed: false,
    current_state: "new",
    next_state: "old",
    transition_evaluation: [{ condition_type: "min_index_age", condition_met: true }],
    timeline: [{ action: "transition" }, { action: "close" }],
  };
  const both = await ism("POST simulate", { ...closingAfter("0s"), indices: ["b", "none"] });
  expect(both.json).toMatchObject({ simulate_results: [found, missing] });
  const one = await ism("POST simulate", { ...closingAfter("0s"), indices: ["none"] });
  expect(one.json).toMatchObject({ simulate_results: [missing] });
  expect(server.controlPlane.state).toBe(state);
});

it("joins the pages of the leader into one response", async () => {
  const names = Array.from({ length: pageIndicesCountMax + 1 }, (_, at) => `many-${at}`).sort();
  for (const name of names) server.controlPlane.accept(indexCreate(name));
  const { json } = await ism("GET explain/many-*");
  expect(Object.keys(json as object)).toEqual([...names, "total_managed_indices"]);
});

const snapshot = { snapshot: { repository: "none", snapshot: "s" } };

it.each([
  [
    "PUT policies/x",
    "transitions[0].state_name]",
    ismPolicy([ismState("a", [], ismTransition("b"))]),
  ],
  ["PUT policies/x", "cycle [a -> a]", ismPolicy([ismState("a", [], ismTransition("a"))])],
  ["PUT policies/x", "snapshot.repository]", ismPolicy([ismState("a", [snapshot])])],
  ["PUT policies/x*", "must not contain '*'", closingAfter("1d")],
  ["POST add/*", "[policy_id] is missing", {}],
  ["POST remove/*", "policy_id", { policy_id: "x" }],
  ["POST change_policy/*", "malformed include", { policy_id: "x", include: ["a"] }],
  ["POST explain", "[filter] is not supported", { filter: { failed: true } }],
  ["POST simulate", "[indices] is missing", { policy_id: "x" }],
  ["POST simulate", "set [policy_id] or [policy]", { indices: ["*"] }],
])("%s is rejected with %j", async (request, text, body) => {
  const { status, json } = await ism(request, body);
  expect(JSON.stringify(json)).toContain(text);
  expect(status).toBe(400);
});
