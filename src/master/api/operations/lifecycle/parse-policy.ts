/**
 * Parses a policy in the JSON format of OpenSearch's Index State Management (ISM). This file checks
 * each field alone. `apply` checks the relations between states, and the references to the cluster.
 */
import { isJsonObject } from "../../../../common/base/canonical-json.js";
import { invalidField } from "../../../../common/base/errors.js";
import { faultText } from "../../../../common/base/json-fault.js";
import { parseStrictJson } from "../../../../common/base/strict-json.js";
import type {
  Action,
  Condition,
  LifecyclePolicySpec,
  PolicyTemplate,
  StateSpec,
  Transition,
} from "../../../../common/model/lifecycle-policy.js";
import { patchOf } from "../../../state/policies/actions.js";
import { checkSetting } from "../../../state/settings/requested-settings.js";
import { bytesOf, plainAmount, timeForm } from "../../../../common/model/setting-values.js";
import { nameProblem, snapshotNameProblem } from "../snapshots/names.js";
import { ageMsMax, policyJsonBytesMax, policyJsonLevelsMax } from "./limits.js";
import { PolicySection } from "./policy-section.js";
import { ambiguousUnitProblem, hasAmbiguousUnit } from "../../../state/settings/ambiguous-times.js";

/** An exported policy has these fields, next to `policy` and inside it. */
const documentFields = ["_id", "_version", "_seq_no", "_primary_term"];
const readOnlyFields = ["policy_id", "last_updated_time", "schema_version", "user"];

const commonConditions = ["min_index_age", "min_doc_count", "min_size"] as const;
const rolloverConditions = [...commonConditions, "min_primary_shard_size"] as const;
const transitionConditions = [...commonConditions, "min_rollover_age", "min_state_age"] as const;

/** @throws MasterError with the path of the first invalid field. */
export function parsePolicy(name: string, json: string): LifecyclePolicySpec {
  const problem = nameProblem(name);
  if (problem !== undefined) throw invalidField("name", `the name of a policy ${problem}`);
  const policy = documentOf(json).allow(["policy"], documentFields).section("policy");
  policy.allow(["description", "default_state", "states", "ism_template"], readOnlyFields);
  const states = policy.sections("states").map(stateOf);
  if (states.length === 0) throw policy.mustBe("states", "a list with at least one state");
  const templates = isJsonObject(policy.value("ism_template"))
    ? [policy.section("ism_template")]
    : policy.sections("ism_template");
  return {
    name,
    description: policy.text("description", ""),
    defaultState: policy.text("default_state"),
    states,
    templates: templates.map(templateOf),
  };
}

function documentOf(json: string): PolicySection {
  if (Buffer.byteLength(json) > policyJsonBytesMax) {
    const text = `the policy has more than ${String(policyJsonBytesMax)} bytes; shorten it`;
    throw invalidField("policy", text);
  }
  const { value, fault } = parseStrictJson(json.replace(/^\uFEFF/, ""), policyJsonLevelsMax);
  if (fault !== undefined) {
    throw invalidField("policy", `the policy is not valid JSON: ${faultText(fault)}`);
  }
  if (isJsonObject(value) && Object.hasOwn(value, "policy")) return new PolicySection(value, "");
  const form = '{"policy": {"default_state": ..., "states": [...]}}';
  throw invalidField("policy", `[policy] is missing; a policy has the form ${form}`);
}

function templateOf(template: PolicySection): PolicyTemplate {
  template.allow(["index_patterns", "priority"], ["last_updated_time"]);
  const indexPatterns = [template.value("index_patterns")].flat();
  if (indexPatterns.length === 0 || !indexPatterns.every(isIndexPattern)) {
    throw template.mustBe("index_patterns", 'a list of names or patterns, such as ["logs-*"]');
  }
  if (indexPatterns.some((pattern) => pattern.startsWith("-"))) {
    const advice = "give those indices another policy with a higher priority";
    throw template.invalid("index_patterns", `cannot exclude indices with [-]; ${advice}`);
  }
  return { indexPatterns, priority: template.integer("priority", 0, 0) };
}

function isIndexPattern(given: unknown): given is string {
  return typeof given === "string" && nameProblem(given.replaceAll("*", "a")) === undefined;
}

function stateOf(state: PolicySection): StateSpec {
  state.allow(["name", "actions", "transitions"]);
  const actions = state.sections("actions").map(actionOf);
  if (actions.slice(0, -1).some(({ kind }) => kind === "delete")) {
    throw state.invalid("actions", "has an action after [delete]; move [delete] to the end");
  }
  return {
    name: state.text("name"),
    actions,
    transitions: state.sections("transitions").map(transitionOf),
  };
}

function transitionOf(transition: PolicySection): Transition {
  transition.allow(["state_name", "conditions"]);
  const given = transition.section("conditions").allow(transitionConditions);
  const [condition, ...others] = conditionsOf(given, transitionConditions);
  if (others.length > 0) {
    throw given.invalid("", "has more than one condition; write a transition for each of them");
  }
  // An unset variable in a generated policy must not lead to an immediate deletion.
  if (condition === undefined && given.names.length > 0) {
    throw given.invalid("", "has only null values; set one, or remove the field to never wait");
  }
  return { to: transition.text("state_name"), ...(condition && { condition }) };
}

function conditionsOf(section: PolicySection, kinds: readonly Condition["kind"][]): Condition[] {
  return kinds
    .filter((kind) => section.has(kind))
    .map((kind) => ({ kind, ...amountOf(section, kind) }));
}

type Amount = Omit<Condition, "kind">;

function amountOf(section: PolicySection, kind: Condition["kind"]): Amount {
  if (kind.endsWith("_age")) return durationOf(section, kind);
  if (kind.endsWith("_size")) return sizeOf(section, kind);
  const value = section.integer(kind, 1);
  return { value, text: String(value) };
}

function durationOf(section: PolicySection, name: string): Amount {
  const given = section.value(name);
  const written = typeof given === "string" ? given.trim() : "";
  if (hasAmbiguousUnit(written)) throw section.invalid(name, ambiguousUnitProblem);
  const form = timeForm(ageMsMax);
  const text = plainAmount(written);
  const value = form.parse(text);
  if (value === undefined) throw section.mustBe(name, form.allowed);
  return { value, text };
}

function sizeOf(section: PolicySection, name: string): Amount {
  const given = section.value(name);
  const text = typeof given === "string" ? plainAmount(given) : "";
  const value = bytesOf(text) ?? 0;
  if (value === 0) throw section.mustBe(name, "a positive size with a unit, such as [50gb]");
  return { value, text };
}

const actionParsers: Readonly<Record<Action["kind"], (options: PolicySection) => Action>> = {
  rollover: rolloverOf,
  replica_count: (options) => ({
    kind: "replica_count",
    count: onlyInteger(options, "number_of_replicas", 0),
  }),
  allocation: allocationOf,
  read_only: withoutOptions({ kind: "read_only" }),
  read_write: withoutOptions({ kind: "read_write" }),
  close: withoutOptions({ kind: "close" }),
  open: withoutOptions({ kind: "open" }),
  snapshot: snapshotOf,
  delete: withoutOptions({ kind: "delete" }),
  force_merge: (options) => ({
    kind: "force_merge",
    segmentsCountMax: onlyInteger(options, "max_num_segments", 1),
  }),
  index_priority: (options) => ({
    kind: "index_priority",
    priority: onlyInteger(options, "priority", 0),
  }),
};

const actionKinds = Object.keys(actionParsers) as readonly Action["kind"][];

function actionOf(action: PolicySection): Action {
  action.allow(actionKinds, ["retry", "timeout"]);
  const [kind, other] = actionKinds.filter((one) => action.has(one));
  if (kind === undefined) throw action.invalid("", 'has no action, such as {"read_only": {}}');
  if (other !== undefined) {
    throw action.invalid("", `has both [${kind}] and [${other}]; write an object for each action`);
  }
  const storedJson = JSON.stringify({
    ...(action.has("timeout") && { timeout: durationOf(action, "timeout").text }),
    ...(action.has("retry") && { retry: retryOf(action.section("retry")) }),
  });
  return {
    ...actionParsers[kind](action.section(kind)),
    ...(storedJson !== "{}" && { storedJson }),
  };
}

/** The defaults are those that OpenSearch adds. */
function retryOf(retry: PolicySection): object {
  retry.allow(["count", "backoff", "delay"]);
  const backoffs = ["exponential", "constant", "linear"];
  const backoff = retry.text("backoff", "exponential").toLowerCase();
  if (!backoffs.includes(backoff)) throw retry.mustBe("backoff", `one of [${backoffs.join(", ")}]`);
  const delay = retry.has("delay") ? durationOf(retry, "delay").text : "1m";
  return { count: retry.integer("count", 0), backoff, delay };
}

function withoutOptions(action: Action): (options: PolicySection) => Action {
  return (options) => {
    options.allow([]);
    return action;
  };
}

function onlyInteger(options: PolicySection, name: string, min: number): number {
  return options.allow([name]).integer(name, min);
}

function rolloverOf(options: PolicySection): Action {
  options.allow([...rolloverConditions, "copy_alias", "prevent_empty_rollover"]);
  return {
    kind: "rollover",
    conditions: conditionsOf(options, rolloverConditions),
    copiesAliases: options.flag("copy_alias", false),
    preventsEmpty: options.flag("prevent_empty_rollover", true),
  };
}

function allocationOf(options: PolicySection): Action {
  options.allow(["require", "include", "exclude", "wait_for"]);
  const filters = {
    require: filtersOf(options.section("require")),
    include: filtersOf(options.section("include")),
    exclude: filtersOf(options.section("exclude")),
  };
  if (Object.values(filters).every((one) => Object.keys(one).length === 0)) {
    throw options.invalid("", "has no filter; set [require], [include] or [exclude]");
  }
  const waitsForMoves = options.flag("wait_for", false);
  const action = { kind: "allocation", ...filters, waitsForMoves } as const;
  for (const [key, value] of Object.entries(patchOf(action)?.custom ?? {})) {
    const checked = checkSetting("index", key, value);
    if (typeof checked === "string") throw options.invalid("", `is invalid: ${checked}`);
  }
  return action;
}

function filtersOf(filters: PolicySection): Record<string, string> {
  return Object.fromEntries(filters.names.sort().map((name) => [name, filters.text(name, "")]));
}

function snapshotOf(options: PolicySection): Action {
  options.allow(["repository", "snapshot"]);
  const variables = /\{\{ ?(ctx\.index(?:Uuid)?) ?\}\}/g;
  const namePattern = options.text("snapshot").replace(variables, "{{$1}}");
  const example = namePattern.replace(variables, "a");
  const problem = /[{}]/.test(example)
    ? "can contain only the variables {{ctx.index}} and {{ctx.indexUuid}}"
    : snapshotNameProblem(example);
  if (problem !== undefined) throw options.invalid("snapshot", problem);
  return { kind: "snapshot", repository: options.text("repository"), namePattern };
}
