/** The handlers for lifecycle policies, over a real connection and without the leader's loop. */
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";

import { batchIndicesCountMax } from "../../../../../src/master/api/operations/lifecycle/limits.js";
import { MasterError } from "../../../../../src/common/base/errors.js";
import type { RequestOf, UnaryMethod } from "../../../../../src/common/net/protocol/methods.js";
import type { Wait } from "../../../../../src/master/state/lifecycle/wait.js";
import { featureVersionMax } from "../../../../../src/master/state/versions.js";
import { AllocationSetup } from "../../../../support/api/allocation-setup.js";
import { GrpcHarness } from "../../../../support/api/grpc-harness.js";
import { ismPolicy, ismState, ismTransition } from "../../../../support/api/ism-policies.js";
import { indexCreate } from "../../../../support/state/commands.js";
import { repositorySet, snapshotNode } from "../../../../support/state/snapshot-commands.js";

const dayMs = 86_400_000;
let harness: GrpcHarness;
let setup: AllocationSetup;

beforeEach(async () => {
  harness = new GrpcHarness();
  // One second after the date with which the fake log stamps its entries.
  harness.clock.wallOffsetMs = 1_700_000_001_000 - harness.clock.wallMs();
  await harness.start();
  setup = new AllocationSetup(harness.controlPlane);
});

afterEach(() => harness.stop());

function keeping(age: string | object, actions: object[] = [], more: object = {}): string {
  const states = [
    ismState("kept", actions, ismTransition("gone", age)),
    ismState("gone", [{ delete: {} }]),
  ];
  return JSON.stringify(ismPolicy(states, more));
}

async function attach(json: string, ...indices: string[]): Promise<void> {
  await harness.ok("PutLifecyclePolicy", { name: "p", policy_json: json });
  await harness.ok("UpdateIndexLifecycle", { action: "add", policy: "p", indices });
}

async function errorOf<M extends UnaryMethod>(method: M, request: RequestOf<M>): Promise<string> {
  const { errorCode, text } = await harness.refused(method, request);
  return `${String(errorCode)}: ${text}`;
}

function observe(wait: Wait): void {
  harness.deps.leaderQueries.leaderLifecycle = {
    sizesOf: () => ({ docsCount: 7, sizeBytes: 70, largestShardBytes: 70 }),
    waitOf: (indexName) => ({ indexName, policy: "p", wait, waitedMs: 0 }),
    health: () => ({
      managedCount: 0,
      blocked: [],
      lateDeletions: [],
      heldDeletions: [],
      paused: [],
    }),
  };
}

it("a cluster with an older feature version names the missing step", async () => {
  expect(await errorOf("PutLifecyclePolicy", {})).toContain("upgrade finish");
  expect(await errorOf("UpdateIndexLifecycle", {})).toContain("upgrade finish");
  expect(await errorOf("ExplainLifecycle", { policy_json: keeping("1d") })).toContain(
    "upgrade finish",
  );
  expect((await harness.ok("ExplainLifecycle", {})).total).toBe(0);
});

describe("in an upgraded cluster", () => {
  beforeEach(() => {
    setup.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
    setup.commit(snapshotNode("n1"), ...["a1", "a2", "b"].map((name) => indexCreate(name)));
  });

  it("a policy is stored, listed, and deleted once no index uses it", async () => {
    await attach(keeping("9d"), "a*");
    const { policies } = await harness.ok("ListLifecyclePolicies", { names: ["p*"] });
    expect(policies).toMatchObject([{ name: "p", managed_indices: 2 }]);
    expect(await errorOf("DeleteLifecyclePolicy", { name: "p" })).toContain("in use");
    await harness.ok("UpdateIndexLifecycle", { action: "remove", indices: ["*"] });
    await harness.ok("DeleteLifecyclePolicy", { name: "p" });
    expect(await errorOf("ListLifecyclePolicies", { names: ["p"] })).toMatch(/^policy_not_found/);
  });

  it("a policy without indices gets a warning if it deletes within a day", async () => {
    for (const kind of ["min_index_age", "min_rollover_age", "min_state_age"]) {
      for (const age of ["30m", "1d"]) {
        const request = { name: "p", policy_json: keeping({ [kind]: age }) };
        const { warnings } = await harness.ok("PutLifecyclePolicy", request);
        expect(warnings.join().includes("after only"), `${kind} ${age}`).toBe(age === "30m");
      }
    }
  });

  it("a template names the existing matches, and must not tie with another one", async () => {
    const json = (pattern: string, priority: number): string =>
      keeping("9d", [], { ism_template: { index_patterns: [pattern], priority } });
    const stored = await harness.ok("PutLifecyclePolicy", {
      name: "p",
      policy_json: json("a*", 1),
    });
    expect(stored.warnings.join()).toContain("not to [a1] and [a2]");
    const tie = { name: "q", policy_json: json("*z", 1) };
    expect(await errorOf("PutLifecyclePolicy", tie)).toContain("like that of policy [p]");
    await harness.ok("PutLifecyclePolicy", { name: "q", policy_json: json("*z", 2) });
    await harness.ok("PutLifecyclePolicy", { name: "r", policy_json: json("b*", 1) });
  });

  it("a preview changes nothing, and has the steps and warnings of the real change", async () => {
    await attach(keeping("30d"), "a*");
    const { state } = harness.controlPlane;
    const preview = await harness.ok("ExplainLifecycle", {
      policy: "p",
      policy_json: keeping("30m"),
    });
    expect(harness.controlPlane.state).toBe(state);
    expect(preview.warnings.join()).toContain("deletes 2 indices within a day");
    const stored = await harness.ok("PutLifecyclePolicy", {
      name: "p",
      policy_json: keeping("30m"),
    });
    expect(stored).toMatchObject({ is_new: false, warnings: preview.warnings });
    const { indices } = await harness.ok("ExplainLifecycle", {});
    expect(indices.map((one) => one.timeline)).toEqual(preview.indices.map((one) => one.timeline));
  });

  it("the preview of a new stream has relative times after a size, and placement problems", async () => {
    const actions = [
      { rollover: { min_size: "5gb" } },
      { replica_count: { number_of_replicas: 3 } },
      { allocation: { include: { _tier_preference: "cold" } } },
    ];
    const json = keeping({ min_rollover_age: "2d" }, actions);
    const response = await harness.ok("ExplainLifecycle", {
      policy_json: json,
      new_index_of_stream: "logs",
    });
    const [rollover, replicas, move, , deletion] = response.new_index?.timeline ?? [];
    expect(rollover?.condition).toContain("5gb");
    expect(replicas?.problem).toContain("3 of 3 replicas");
    expect(move?.problem).toMatch(/^no healthy data node .*cold/);
    expect(deletion).toMatchObject({ action: "delete", after_ms: 2 * dayMs });
    expect(deletion?.at_ms).toBeUndefined();
  });

  it("shows the leader's rejection of a due step, but not for an assumed policy", async () => {
    await attach(keeping("9d", [{ read_only: {} }]), "b");
    observe({ cause: "rejected", message: "no space", remedy: "add a node", isBlocked: true });
    const real = await harness.ok("ExplainLifecycle", {});
    expect(real.indices).toMatchObject([
      { status: "blocked", message: "no space", remedy: "add a node" },
    ]);
    const json = keeping({ min_doc_count: 7 });
    const assumed = await harness.ok("ExplainLifecycle", { policy: "p", policy_json: json });
    const transitions = [{ is_met: true, current_value: "7" }];
    expect(assumed.indices).toMatchObject([{ status: "running", transitions }]);
  });

  it("the next page skips no index after a deletion", async () => {
    await attach(keeping("9d"), "*");
    const first = await harness.ok("ExplainLifecycle", { limit: 2 });
    setup.commit({ kind: "index.delete", name: "a1" });
    const second = await harness.ok("ExplainLifecycle", { page_token: first.next_page_token });
    expect(second).toMatchObject({ indices: [{ index_name: "b" }], next_page_token: "" });
  });

  it("an undeleted index is paused until `retry`, even without its policy", async () => {
    await attach(keeping("9d"), "b");
    setup.startPrimary("b");
    await harness.ok("DeleteIndex", { index_name: "b" });
    await harness.ok("DeleteLifecyclePolicy", { name: "p" });
    await harness.ok("UndeleteIndex", { index: "b" });
    expect((await harness.ok("ExplainLifecycle", {})).indices).toMatchObject([
      { status: "paused" },
    ]);
    await harness.ok("PutLifecyclePolicy", { name: "p", policy_json: keeping("9d") });
    const resumed = await harness.ok("UpdateIndexLifecycle", {
      action: "retry",
      indices: ["a1", "b"],
    });
    expect(resumed).toMatchObject({ updated_indices: 1, failures: [{ index_name: "a1" }] });
  });

  it("a pattern attaches no policy to a hidden index", async () => {
    setup.commit(indexCreate("a-hidden", { custom: { "index.hidden": "true" } }));
    await attach(keeping("9d"), "a*");
    expect((await harness.ok("ExplainLifecycle", {})).total).toBe(2);
  });

  it("an index on other data nodes gets no policy with a snapshot, also in a preview", async () => {
    setup.registerNodes("other");
    setup.startPrimary("b", "other");
    setup.commit(repositorySet({ name: "vault" }));
    await attach(keeping("9d", [{ snapshot: { repository: "vault", snapshot: "s" } }]), "none*");
    const request = { policy: "p", indices: ["b"] };
    const { failures } = await harness.ok("UpdateIndexLifecycle", { ...request, action: "add" });
    expect(failures[0]?.reason).toContain("needs quidditch-node");
    const { indices } = await harness.ok("ExplainLifecycle", request);
    expect(indices).toMatchObject([{ status: "unmanaged", message: failures[0]?.reason }]);
  });

  it("an error after the first batch has the number of changed indices", async () => {
    for (let at = 0; at < batchIndicesCountMax; at += 1) setup.commit(indexCreate(`c${at}`));
    await attach(keeping("9d"), "none*");
    const { controlPlane } = harness;
    const propose = controlPlane.propose.bind(controlPlane);
    vi.spyOn(controlPlane, "propose")
      .mockImplementationOnce(propose)
      .mockRejectedValueOnce(new MasterError("no_leader", "there is no leader"));
    const request = { action: "add", policy: "p", indices: ["*"] };
    expect(await errorOf("UpdateIndexLifecycle", request)).toContain("stopped after 500 indices");
    expect((await harness.ok("UpdateIndexLifecycle", request)).updated_indices).toBe(3);
  });

  it("an incomplete or contradictory update is rejected", async () => {
    for (const [request, text] of [
      [{ action: "detach", indices: ["b"] }, "action must be one of"],
      [{ action: "remove" }, "indices is missing"],
      [{ action: "remove", indices: ["b"], policy: "p" }, "has no policy; omit"],
      [{ action: "remove", indices: ["z"] }, "index_not_found"],
      [{ action: "add", indices: ["b"], policy: "z" }, "policy_not_found"],
    ] satisfies [RequestOf<"UpdateIndexLifecycle">, string][]) {
      expect(await errorOf("UpdateIndexLifecycle", request)).toContain(text);
    }
  });
});
