/** Parses the `wait_for_` parameters of `/_cluster/health`. */
import type { HealthStatus, ShardTotals } from "../../../state/health.js";
import { illegalArgument, RestError } from "../../../../common/rest/errors.js";
import { choiceOf, flagOf, type Query } from "../../../../common/rest/parameters.js";

/** The `wait_for_*` conditions, which must hold at the same time. Named indices must also exist. */
export interface Conditions {
  /** Conditions that each selected index must meet, or the cluster if all indices are selected. */
  readonly ofTotals: readonly ((totals: ShardTotals) => boolean)[];
  readonly activeShardsMin: number;
  readonly ofNodes: (nodesCount: number) => boolean;
}

export const statusRank: Readonly<Record<HealthStatus, number>> = { GREEN: 0, YELLOW: 1, RED: 2 };

export function conditionsOf(query: Query): Conditions {
  const ofTotals: Conditions["ofTotals"][number][] = [];
  const status = choiceOf(query, "wait_for_status", ["green", "yellow", "red"]);
  if (status !== undefined) {
    const worst = statusRank[status.toUpperCase() as HealthStatus];
    ofTotals.push((totals) => statusRank[totals.status] <= worst);
  }
  if (flagOf(query, "wait_for_no_relocating_shards")) {
    ofTotals.push((totals) => totals.relocatingShards === 0);
  }
  if (flagOf(query, "wait_for_no_initializing_shards")) {
    ofTotals.push((totals) => totals.initializingShards === 0);
  }
  const active = query["wait_for_active_shards"] ?? "0";
  if (active === "all") {
    ofTotals.push((totals) => totals.initializingShards + totals.unassignedShards === 0);
  }
  // All priorities mean the same, because there is no task queue.
  choiceOf(query, "wait_for_events", ["immediate", "urgent", "high", "normal", "low", "languid"]);
  const activeShardsMin = active === "all" ? 0 : activeShardsOf(active);
  const ofNodes = nodesCondition(query["wait_for_nodes"] ?? "");
  return { ofTotals, activeShardsMin, ofNodes };
}

const comparisons: Readonly<Record<string, (nodes: number, expected: number) => boolean>> = {
  "": (nodes, expected) => nodes === expected,
  ">=": (nodes, expected) => nodes >= expected,
  "<=": (nodes, expected) => nodes <= expected,
  ">": (nodes, expected) => nodes > expected,
  "<": (nodes, expected) => nodes < expected,
};
const operatorsByName: Readonly<Record<string, string>> = { ge: ">=", le: "<=", gt: ">", lt: "<" };

/** Parses a number of nodes, such as `3`, `>=3` or `ge(3)`. @throws RestError */
function nodesCondition(text: string): Conditions["ofNodes"] {
  if (text === "") return () => true;
  const [, word = "", inside = ""] = /^(ge|le|gt|lt)\((.*)\)$/.exec(text) ?? [];
  const [, sign = "", count = ""] =
    /^(>=|<=|>|<|)(.*)$/.exec(word === "" ? text : `${operatorsByName[word] ?? ""}${inside}`) ?? [];
  const expected = /^[-+]?\d{1,9}$/.test(count) ? Number(count) : NaN;
  if (Number.isNaN(expected)) {
    const reason = `[wait_for_nodes] must contain a number, such as 3 or >=3, not [${text}]`;
    throw new RestError(400, "number_format_exception", reason);
  }
  return (nodes) => comparisons[sign]?.(nodes, expected) === true;
}

function activeShardsOf(text: string): number {
  if (/^\+?\d{1,9}$/.test(text)) return Number(text);
  const reason = `[wait_for_active_shards] must be a non-negative integer or [all], not [${text}]`;
  const cause = { type: "number_format_exception", reason };
  const details = /^-\d+$/.test(text) ? {} : { caused_by: cause };
  throw illegalArgument(reason, details);
}
