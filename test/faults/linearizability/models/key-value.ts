/** Texts by key with get, put and append. Keys are independent, and initially empty. */
import type { Model } from "../model.js";

/** A client's request for one key. */
export type KeyValueInput =
  | { readonly kind: "get"; readonly key: string }
  | { readonly kind: "put"; readonly key: string; readonly value: string }
  | { readonly kind: "append"; readonly key: string; readonly value: string };

/** `value` is there for gets. */
export interface KeyValueOutput {
  readonly value?: string;
}

export const keyValueModel: Model<string, KeyValueInput, KeyValueOutput> = {
  init: "",
  step: (state, input, output) => {
    switch (input.kind) {
      case "get":
        return output === undefined || output.value === state ? [state] : undefined;
      case "put":
        return [input.value];
      case "append":
        return [state + input.value];
    }
  },
  key: (state) => state,
  partition: (input) => input.key,
  describe: (input, output) => {
    const outcome = output === undefined ? " -> ?" : "";
    if (input.kind === "get") return `get(${input.key}) -> ${output?.value ?? "?"}`;
    return `${input.kind}(${input.key}, ${input.value})${outcome}`;
  },
};
