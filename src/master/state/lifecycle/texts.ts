/** Describes the actions and conditions of a policy in a few words. */
import { counted } from "../../../common/base/counted.js";
import { bytesText, withThousands } from "../../../common/base/text.js";
import type { Action, Condition } from "../../../common/model/lifecycle-policy.js";
import { filterActions } from "../../../common/model/setting-families.js";
import { presentValue, type Subject } from "./conditions.js";
import { isSizeCondition } from "./support.js";

export function actionText(action: Action): string {
  switch (action.kind) {
    case "rollover":
      return "roll over";
    case "replica_count":
      return `set ${counted(action.count, "replica")}`;
    case "allocation":
      return allocationText(action);
    case "read_only":
    case "force_merge":
      return "block writes";
    case "read_write":
      return "allow writes";
    case "snapshot":
      return `snapshot to ${action.repository}`;
    case "index_priority":
      return `set priority ${String(action.priority)}`;
    case "close":
    case "open":
    case "delete":
      return action.kind;
  }
}

function allocationText(action: Extract<Action, { readonly kind: "allocation" }>): string {
  const parts = filterActions.flatMap((filter) =>
    Object.entries(action[filter]).map(([attribute, value]) => {
      if (value === "") return `remove the filter ${filter}.${attribute}`;
      const isTier = attribute === "_tier" || attribute === "_tier_preference";
      const nodes = isTier ? `tier ${value}` : `nodes with ${attribute}=${value}`;
      return `${filter === "exclude" ? "leave" : "move to"} ${nodes}`;
    }),
  );
  return parts.join(", ");
}

const limitTexts: Readonly<Record<Condition["kind"], (limit: string) => string>> = {
  min_index_age: (limit) => `an age of ${limit}`,
  min_rollover_age: (limit) => `${limit} after the rollover`,
  min_state_age: (limit) => `${limit} in this state`,
  min_doc_count: (limit) => `a document count of ${limit}`,
  min_size: (limit) => `a size of ${limit}`,
  min_primary_shard_size: (limit) => `a shard size of ${limit}`,
};

/** Returns a text such as "an age of 1d or a size of 50gb (now 1.2 GiB)". */
export function conditionsText(subject: Subject, conditions: readonly Condition[]): string {
  return conditions.map((condition) => conditionText(subject, condition)).join(" or ");
}

function conditionText(subject: Subject, condition: Condition): string {
  const limit = limitTexts[condition.kind](condition.text);
  // The leader keeps a text until the next event, so a present age would be outdated.
  if (!isSizeCondition(condition)) return limit;
  const value = presentValue(subject, condition);
  const format = condition.kind === "min_doc_count" ? withThousands : bytesText;
  return `${limit} (now ${value === undefined ? "unknown" : format(value)})`;
}
