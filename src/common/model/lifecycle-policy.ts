/** A lifecycle policy: the states that an index passes through, with their actions. */
import {
  boolean,
  type Codec,
  type Fields,
  list,
  natural,
  object,
  oneOf,
  optional,
  record,
  string,
  union,
} from "./codec.js";

const conditionKinds = [
  "min_index_age",
  "min_rollover_age",
  "min_state_age",
  "min_doc_count",
  "min_size",
  "min_primary_shard_size",
] as const;

export interface Condition {
  readonly kind: (typeof conditionKinds)[number];
  /** Milliseconds, documents or bytes. */
  readonly value: number;
  /** The value as the user wrote it, such as `30d`. */
  readonly text: string;
}

type Filters = Readonly<Record<string, string>>;

type Effect =
  | {
      readonly kind: "rollover";
      /** One is enough. Without conditions, the rollover is due at once. */
      readonly conditions: readonly Condition[];
      readonly copiesAliases: boolean;
      readonly preventsEmpty: boolean;
    }
  | { readonly kind: "replica_count"; readonly count: number }
  | {
      readonly kind: "allocation";
      /** By attribute, such as `zone` or `_tier_preference`. An empty value removes the filter. */
      readonly require: Filters;
      readonly include: Filters;
      readonly exclude: Filters;
      readonly waitsForMoves: boolean;
    }
  | { readonly kind: "read_only" }
  | { readonly kind: "read_write" }
  | { readonly kind: "close" }
  | { readonly kind: "open" }
  | {
      readonly kind: "snapshot";
      readonly repository: string;
      /** Can contain `{{ctx.index}}` and `{{ctx.indexUuid}}`. */
      readonly namePattern: string;
    }
  | { readonly kind: "delete" }
  | { readonly kind: "force_merge"; readonly segmentsCountMax: number }
  | { readonly kind: "index_priority"; readonly priority: number };

export type Action = Effect & {
  /** A JSON object with `retry` and `timeout`, which have no effect. */
  readonly storedJson?: string | undefined;
};

export interface Transition {
  readonly to: string;
  readonly condition?: Condition | undefined;
}

export interface StateSpec {
  readonly name: string;
  readonly actions: readonly Action[];
  /** The first one whose condition is met wins. */
  readonly transitions: readonly Transition[];
}

export interface PolicyState extends StateSpec {
  /** Cluster version at the last change of the actions. */
  readonly revision: number;
}

/** An `ism_template`, which attaches the policy to new indices. */
export interface PolicyTemplate {
  readonly indexPatterns: readonly string[];
  readonly priority: number;
}

export interface LifecyclePolicySpec {
  readonly name: string;
  readonly description: string;
  readonly defaultState: string;
  readonly states: readonly StateSpec[];
  readonly templates: readonly PolicyTemplate[];
}

export interface LifecyclePolicy extends LifecyclePolicySpec {
  readonly states: readonly PolicyState[];
  /** Cluster version at the last change. */
  readonly version: number;
  readonly updatedAtMs: number;
}

const conditionCodec = object<Condition>({
  kind: oneOf(...conditionKinds),
  value: natural,
  text: string,
});

const storedJson = optional(string);

export const actionCodec: Codec<Action> = union<Action, "kind">("kind", {
  rollover: {
    kind: oneOf("rollover"),
    conditions: list(conditionCodec),
    copiesAliases: boolean,
    preventsEmpty: boolean,
    storedJson,
  },
  replica_count: { kind: oneOf("replica_count"), count: natural, storedJson },
  allocation: {
    kind: oneOf("allocation"),
    require: record(string),
    include: record(string),
    exclude: record(string),
    waitsForMoves: boolean,
    storedJson,
  },
  read_only: { kind: oneOf("read_only"), storedJson },
  read_write: { kind: oneOf("read_write"), storedJson },
  close: { kind: oneOf("close"), storedJson },
  open: { kind: oneOf("open"), storedJson },
  snapshot: { kind: oneOf("snapshot"), repository: string, namePattern: string, storedJson },
  delete: { kind: oneOf("delete"), storedJson },
  force_merge: { kind: oneOf("force_merge"), segmentsCountMax: natural, storedJson },
  index_priority: { kind: oneOf("index_priority"), priority: natural, storedJson },
});

const stateFields: Fields<StateSpec> = {
  name: string,
  actions: list(actionCodec),
  transitions: list(object<Transition>({ to: string, condition: optional(conditionCodec) })),
};

const specFields: Fields<LifecyclePolicySpec> = {
  name: string,
  description: string,
  defaultState: string,
  states: list(object<StateSpec>(stateFields)),
  templates: list(object<PolicyTemplate>({ indexPatterns: list(string), priority: natural })),
};

export const lifecyclePolicySpecCodec: Codec<LifecyclePolicySpec> = object(specFields);

export const lifecyclePolicyCodec: Codec<LifecyclePolicy> = object<LifecyclePolicy>({
  ...specFields,
  states: list(object<PolicyState>({ ...stateFields, revision: natural })),
  version: natural,
  updatedAtMs: natural,
});

export function stateNamed<State extends StateSpec>(
  { states }: { readonly states: readonly State[] },
  name: string,
): State | undefined {
  return states.find((state) => state.name === name);
}
