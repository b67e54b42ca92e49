/** Builds the commands of the data stream `logs` and of the lifecycle policy `p`. */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { IndexCreate } from "../../../src/master/state/commands/indices.js";
import type { LifecyclePolicySet } from "../../../src/master/state/commands/lifecycle-policies.js";
import type { LifecycleStep } from "../../../src/master/state/commands/lifecycle-step.js";
import type { Action, LifecyclePolicySpec } from "../../../src/common/model/lifecycle-policy.js";
import { backingIndexName, type StreamMark } from "../../../src/common/model/stream.js";
import { policyOf } from "../../../src/master/state/policies/position.js";
import type { Step } from "../../../src/master/state/policies/step.js";
import { indexCreate } from "./commands.js";
import type { StateFixture } from "./state-fixture.js";

export function backing(generation: number): { name: string; stream: StreamMark } {
  const stream = { name: "logs", generation, timestampField: "@timestamp", template: "t" };
  return { name: backingIndexName("logs", generation), stream };
}

/** Creates the stream, or rolls it over from the previous generation. The primary goes to n1. */
export function backingCreate(generation: number): IndexCreate {
  const { name, stream } = backing(generation);
  const rollover = { alias: "logs", indexName: backing(generation - 1).name };
  const places = [{ shard: 0, slot: 0, nodeId: "n1", allocationId: `g${String(generation)}` }];
  return indexCreate(name, {}, { stream, places, ...(generation > 1 && { rollover }) });
}

/** Stores a policy for `logs*`, in which each state leads to the next one. */
export function lifecycleSet(
  actionsByState: Readonly<Record<string, readonly Action[]>>,
  overrides: Partial<LifecyclePolicySpec> = {},
): LifecyclePolicySet {
  const names = Object.keys(actionsByState);
  const states = Object.entries(actionsByState).map(([name, actions], at) => {
    return { name, actions, transitions: names.slice(at + 1, at + 2).map((to) => ({ to })) };
  });
  const templates = [{ indexPatterns: ["logs*"], priority: 1 }];
  const policy = { name: "p", description: "", defaultState: names[0] ?? "", states, templates };
  return { kind: "lifecyclePolicy.set", policy: { ...policy, ...overrides } };
}

export function lifecycleStep(cluster: StateFixture, name: string, step: Step): LifecycleStep {
  const index = cluster.index(name);
  const policyVersion = assertDefined(policyOf(cluster.state, index), "a policy").version;
  const target = { name, expectedUuid: index.uuid, expectedVersion: index.version };
  return { kind: "lifecycle.step", epoch: cluster.epoch, ...target, policyVersion, step };
}
