/** Resolves the index expressions of snapshots, restores and policies with the same rules. */
import type { Steps } from "../../../common/base/steps.js";
import { type IndexCatalog, selectNames } from "../../../common/rest/index-expressions.js";
import { aliasFilterOf, aliasNames, indexNamesOfAlias } from "../../state/health.js";
import type { ClusterState } from "../../../common/model/model.js";
import type { PolicySpec } from "../../../common/model/snapshot-policy.js";

export function snapshotCandidates(state: ClusterState): IndexCatalog {
  return {
    indices: state.indices,
    aliasNames: () => aliasNames(state),
    indexNamesOf: (alias) => indexNamesOfAlias(state, alias),
    isHiddenAlias: () => false,
    filterOf: (alias, name) => aliasFilterOf(state, alias, name),
  };
}

/**
 * Patterns also match closed and hidden indices. A list that is empty or begins with an exclusion
 * starts from all indices.
 *
 * @throws MasterError or RestError
 */
export function selectCandidates(
  { indices, ignoresUnavailable }: Pick<PolicySpec, "indices" | "ignoresUnavailable">,
  catalog: IndexCatalog,
): Steps<readonly string[]> {
  const beginsWithAll = indices[0]?.startsWith("-") ?? true;
  const expression = (beginsWithAll ? ["*", ...indices] : indices).join();
  const query = { expand_wildcards: "all", ignore_unavailable: String(ignoresUnavailable) };
  return selectNames(expression, query, { catalog, hasAliases: true });
}
