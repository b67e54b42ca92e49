/** Builds lifecycle policies in the JSON format of the REST API. */

interface IsmState {
  readonly name: string;
  readonly actions: readonly object[];
  readonly transitions: readonly object[];
}

export function ismState(name: string, actions: object[], ...transitions: object[]): IsmState {
  return { name, actions, transitions };
}

/** A string is short for `min_index_age`. */
export function ismTransition(to: string, when?: string | object): object {
  return { state_name: to, conditions: typeof when === "string" ? { min_index_age: when } : when };
}

/** The first state is the default one. */
export function ismPolicy(states: readonly IsmState[], more: object = {}): { policy: object } {
  return { policy: { default_state: states[0]?.name, states, ...more } };
}
