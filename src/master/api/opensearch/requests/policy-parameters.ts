/** Query parameters that snapshot policies and lifecycle policies share. All throw if invalid. */
import { MasterError } from "../../../../common/base/errors.js";
import { globOf } from "../../../../common/base/glob.js";
import { illegalArgument } from "../../../../common/rest/errors.js";
import { choiceOf, type Query } from "../../../../common/rest/parameters.js";
import { policyPrimaryTerm } from "../responses/snapshot-policies.js";

export const listParameters: readonly string[] = [
  "from",
  "size",
  "sortField",
  "sortOrder",
  "queryString",
];

const defaultPageSize = 20;

export function pageOf(query: Query): { readonly from: number; readonly size: number } {
  return { from: countOf(query, "from") ?? 0, size: countOf(query, "size") ?? defaultPageSize };
}

/** Filters, sorts and cuts a list that is sorted by name. */
export function listedPolicies<Policy extends { name: string; updated_at_ms: number }>(
  policies: readonly Policy[],
  query: Query,
  sortFields: readonly [name: string, time: string],
): { readonly page: readonly Policy[]; readonly totalCount: number } {
  const { from, size } = pageOf(query);
  const { queryString: pattern = "" } = query;
  if (/[\s:"()?~]/.test(pattern)) {
    throw illegalArgument("[queryString] supports only a name with wildcards, such as [daily*]");
  }
  const matches = globOf(pattern || "*");
  const found = policies.filter(({ name }) => matches(name));
  if (choiceOf(query, "sortField", sortFields) === sortFields[1]) {
    found.sort((one, other) => one.updated_at_ms - other.updated_at_ms);
  }
  if (choiceOf(query, "sortOrder", ["asc", "desc"]) === "desc") found.reverse();
  return { page: found.slice(from, from + size), totalCount: found.length };
}

/** Undefined unless the query has both `if_seq_no` and `if_primary_term`. */
export function expectedSeqNoOf(query: Query, policyLabel: string): number | undefined {
  const seqNo = countOf(query, "if_seq_no");
  const term = countOf(query, "if_primary_term");
  if (seqNo === undefined || term === undefined) return undefined;
  if (term === policyPrimaryTerm) return seqNo;
  const reason = `${policyLabel} does not have the primary term [${term}]; read it again`;
  throw new MasterError("version_conflict", reason);
}

function countOf(query: Query, name: string): number | undefined {
  const given = query[name];
  if (given === undefined) return undefined;
  if (/^\d+$/.test(given) && Number.isSafeInteger(Number(given))) return Number(given);
  throw illegalArgument(`invalid value [${given}] for [${name}]; use an integer of at least 0`);
}
