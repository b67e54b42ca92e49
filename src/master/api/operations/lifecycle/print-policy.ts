/** Prints a stored policy as OpenSearch does. Parsing the result gives the same policy. */
import type {
  Action,
  Condition,
  LifecyclePolicy,
  StateSpec,
} from "../../../../common/model/lifecycle-policy.js";

export function policyDocument(policy: LifecyclePolicy): { readonly policy: object } {
  const templates = policy.templates.map(({ indexPatterns, priority }) => ({
    index_patterns: indexPatterns,
    priority,
    last_updated_time: policy.updatedAtMs,
  }));
  return {
    policy: {
      policy_id: policy.name,
      description: policy.description,
      last_updated_time: policy.updatedAtMs,
      schema_version: 1,
      error_notification: null,
      default_state: policy.defaultState,
      states: policy.states.map(stateBody),
      ism_template: templates.length === 0 ? null : templates,
    },
  };
}

function stateBody({ name, actions, transitions }: StateSpec): object {
  return {
    name,
    actions: actions.map((action) => ({
      ...(JSON.parse(action.storedJson ?? "{}") as object),
      [action.kind]: optionsBody(action),
    })),
    transitions: transitions.map(({ to, condition }) => ({
      state_name: to,
      ...(condition && { conditions: conditionsBody([condition]) }),
    })),
  };
}

function conditionsBody(conditions: readonly Condition[]): object {
  return Object.fromEntries(
    conditions.map(({ kind, value, text }) => [kind, kind === "min_doc_count" ? value : text]),
  );
}

function optionsBody(action: Action): object {
  switch (action.kind) {
    case "rollover":
      return {
        ...conditionsBody(action.conditions),
        copy_alias: action.copiesAliases,
        ...(!action.preventsEmpty && { prevent_empty_rollover: false }),
      };
    case "replica_count":
      return { number_of_replicas: action.count };
    case "allocation":
      return {
        require: action.require,
        include: action.include,
        exclude: action.exclude,
        wait_for: action.waitsForMoves,
      };
    case "snapshot":
      return { repository: action.repository, snapshot: action.namePattern };
    case "force_merge":
      return { max_num_segments: action.segmentsCountMax };
    case "index_priority":
      return { priority: action.priority };
    case "read_only":
    case "read_write":
    case "close":
    case "open":
    case "delete":
      return {};
  }
}
