/**
 * Converts between the flags of `stream create` and a lifecycle policy. Ages count from the
 * rollover, so that the newest document of an index also stays for the whole time.
 *
 * The result is an ordinary policy. `stream update` reads the flags back from it, and rejects a
 * policy that they cannot express.
 */
import { isDeepStrictEqual } from "node:util";

import { isJsonObject, type JsonObject } from "../../common/base/canonical-json.js";
import { rolloverDefault } from "./limits.js";

/** Times and sizes have the format of a policy, such as `30d` and `50gb`. */
export interface StreamRules {
  readonly rolloverAge: string;
  readonly rolloverSize: string | undefined;
  readonly warmAge: string | undefined;
  readonly deleteAge: string | undefined;
  readonly repository: string | undefined;
  /** Stays true after `warmAge` is removed, because indices can still be in that state. */
  readonly hasWarmState: boolean;
  /** Stays true after `deleteAge` is removed. The state then has no actions. */
  readonly hasDeleteState: boolean;
}

export const defaultRules: StreamRules = {
  rolloverAge: rolloverDefault,
  rolloverSize: undefined,
  warmAge: undefined,
  deleteAge: undefined,
  repository: undefined,
  hasWarmState: false,
  hasDeleteState: false,
};

/** Higher than the usual priorities of policies for patterns such as `logs*`. */
const priority = 10_000;

export function policyJsonOf(stream: string, rules: StreamRules): string {
  const policy = {
    description: rulesText(rules),
    default_state: "hot",
    states: statesOf(rules),
    ism_template: [{ index_patterns: [stream], priority }],
  };
  return JSON.stringify({ policy });
}

function statesOf(rules: StreamRules): JsonObject[] {
  const { rolloverAge, rolloverSize, warmAge, deleteAge, repository } = rules;
  const rollover = { min_index_age: rolloverAge, min_primary_shard_size: rolloverSize };
  const toDelete = transitionsTo("delete", deleteAge);
  // The first transition that is due wins, so an expired index is not moved first.
  const transitions = [...toDelete, ...transitionsTo("warm", warmAge)];
  const states: JsonObject[] = [{ name: "hot", actions: [{ rollover }], transitions }];
  if (rules.hasWarmState) {
    const allocation = { include: { _tier_preference: "warm" } };
    states.push({ name: "warm", actions: [{ allocation }], transitions: toDelete });
  }
  if (deleteAge !== undefined) {
    // In this state, a snapshot that is added later also covers the older indices.
    const snapshot = { repository, snapshot: "{{ctx.index}}" };
    const actions = [...(repository === undefined ? [] : [{ snapshot }]), { delete: {} }];
    states.push({ name: "delete", actions, transitions: [] });
  } else if (rules.hasDeleteState) {
    states.push({ name: "delete", actions: [], transitions: [] });
  }
  return states;
}

function transitionsTo(state: string, age: string | undefined): JsonObject[] {
  return age === undefined ? [] : [{ state_name: state, conditions: { min_rollover_age: age } }];
}

export function rulesText(rules: StreamRules): string {
  const { rolloverAge, rolloverSize, warmAge, deleteAge, repository } = rules;
  const orSize = rolloverSize === undefined ? "" : ` or ${rolloverSize} in a shard`;
  return [
    `roll over after ${rolloverAge}${orSize}`,
    ...(warmAge === undefined ? [] : [`move to warm nodes after ${warmAge}`]),
    deleteAge === undefined ? "keep forever" : `keep for ${deleteAge}`,
    ...(repository === undefined ? [] : [`then archive in ${repository}`]),
  ].join(", ");
}

/** Returns undefined unless the rules describe the whole policy, so that no edit is overwritten. */
export function rulesOf(stream: string, policyJson: string): StreamRules | undefined {
  const policy = significantPart(policyJson);
  const stateOf = (name: string): unknown => itemWith(at(policy, "states"), "name", name);
  const ageBefore = (name: string): string | undefined => {
    const transition = itemWith(at(stateOf("hot"), "transitions"), "state_name", name);
    return textAt(transition, "conditions.min_rollover_age");
  };
  const rollover = at(stateOf("hot"), "actions.0.rollover");
  const rules = {
    rolloverAge: textAt(rollover, "min_index_age") ?? rolloverDefault,
    rolloverSize: textAt(rollover, "min_primary_shard_size"),
    warmAge: ageBefore("warm"),
    deleteAge: ageBefore("delete"),
    repository: textAt(stateOf("delete"), "actions.0.snapshot.repository"),
    hasWarmState: stateOf("warm") !== undefined,
    hasDeleteState: stateOf("delete") !== undefined,
  };
  const rebuilt = significantPart(policyJsonOf(stream, rules));
  return isDeepStrictEqual(policy, rebuilt) ? rules : undefined;
}

const inertFields = ["description", "policy_id", "schema_version", "last_updated_time"];
/** Defaults that the masters add to a stored policy. */
const defaults = new Map<string, unknown>([
  ["error_notification", null],
  ["copy_alias", false],
  ["wait_for", false],
  ["require", {}],
  ["exclude", {}],
]);

function significantPart(policyJson: string): unknown {
  const body: unknown = JSON.parse(policyJson, (key, value: unknown) =>
    inertFields.includes(key) || isDeepStrictEqual(value, defaults.get(key)) ? undefined : value,
  );
  return at(body, "policy");
}

function at(root: unknown, path: string): unknown {
  let value = root;
  for (const key of path.split(".")) {
    if (Array.isArray(value)) value = value[Number(key)];
    else value = isJsonObject(value) ? value[key] : undefined;
  }
  return value;
}

function textAt(root: unknown, path: string): string | undefined {
  const value = at(root, path);
  return typeof value === "string" ? value : undefined;
}

function itemWith(list: unknown, key: string, value: string): unknown {
  return Array.isArray(list) ? list.find((item) => at(item, key) === value) : undefined;
}
