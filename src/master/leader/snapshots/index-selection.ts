/** Resolves the index expressions of snapshots, restores and policies with the same rules. */
import { type Steps, runToEnd } from "../../../common/base/steps.js";
import { type IndexCatalog, selectNames } from "../../../common/rest/index-expressions.js";
import { aliasFilterOf, aliasNames, indexNamesOfAlias } from "../../state/health.js";
import type { ClusterState, IndexMetadata } from "../../../common/model/model.js";
import type { PolicySpec } from "../../../common/model/snapshot-policy.js";
import { AssertionError } from "../../../common/base/assert.js";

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

/** Gives the result of {@link selectCandidates} for one index, without reading the others. */
export function selectsIndex(
  { indices }: Pick<PolicySpec, "indices">,
  index: IndexMetadata,
): boolean {
  if (indices.every((pattern) => pattern === "*")) return true;
  const catalog: IndexCatalog = {
    indices: new Map([[index.name, index]]),
    aliasNames: () => Object.keys(index.aliases),
    indexNamesOf: (alias) => (Object.hasOwn(index.aliases, alias) ? [index.name] : []),
    isHiddenAlias: () => false,
    filterOf: () => "",
  };
  try {
    return runToEnd(selectCandidates({ indices, ignoresUnavailable: true }, catalog)).length > 0;
  } catch (thrown) {
    if (thrown instanceof AssertionError) throw thrown;
    // The runs of the policy report an invalid expression.
    return false;
  }
}
