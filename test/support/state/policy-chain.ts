/** Builds lifecycle policies with conditions, and an index that rolls over by an alias. */
import { timeValueText } from "../../../src/common/base/text.js";
import type { IndexCreate } from "../../../src/master/state/commands/indices.js";
import type { LifecyclePolicySet } from "../../../src/master/state/commands/lifecycle-policies.js";
import type { Action, Condition } from "../../../src/common/model/lifecycle-policy.js";
import { anyTier, indexCreate } from "./commands.js";

export const minuteMs = 60_000;
export const hourMs = 3_600_000;
export const dayMs = 86_400_000;

export function age(value: number, of: "index" | "rollover" | "state" = "index"): Condition {
  return { kind: `min_${of}_age`, value, text: timeValueText(value) };
}

export function documents(value: number): Condition {
  return { kind: "min_doc_count", value, text: String(value) };
}

export function rollover(...conditions: Condition[]): Action {
  return { kind: "rollover", conditions, copiesAliases: false, preventsEmpty: true };
}

export function moveTo(require: Readonly<Record<string, string>>): Action {
  return { kind: "allocation", require, include: {}, exclude: {}, waitsForMoves: true };
}

/** The actions of a state, and the condition that leads to the next state. */
export type Stage = readonly [actions: readonly Action[], condition?: Condition | undefined];

export const deletion: Stage = [[{ kind: "delete" }]];

/** Stores the policy `p` for `logs*`, with the states s0, s1, … */
export function chain(...stages: Stage[]): LifecyclePolicySet {
  const states = stages.map(([actions, condition], at) => {
    const transition = { to: `s${String(at + 1)}`, ...(condition && { condition }) };
    const transitions = at + 1 < stages.length ? [transition] : [];
    return { name: `s${String(at)}`, actions, transitions };
  });
  const templates = [{ indexPatterns: ["logs*"], priority: 1 }];
  const policy = { name: "p", description: "", defaultState: "s0", states, templates };
  return { kind: "lifecyclePolicy.set", policy };
}

/** Creates `logs-1` as the write index of the alias `logs`. */
export const writerCreate: IndexCreate = indexCreate(
  "logs-1",
  { tiering: anyTier },
  { aliases: { logs: "" }, aliasOptions: { logs: { isWriteIndex: true } } },
);
