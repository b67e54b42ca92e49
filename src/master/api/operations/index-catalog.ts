/** Adapts index expressions (index-expressions.ts) to the cluster state and to gRPC handlers. */
import { MasterError } from "../../../common/base/errors.js";
import { type Steps, withConvertedErrors } from "../../../common/base/steps.js";
import { RestError } from "../../../common/rest/errors.js";
import type { IndexCatalog } from "../../../common/rest/index-expressions.js";
import { optionsOf } from "../../state/commands/aliases.js";
import { aliasFilterOf, aliasNames, indexNamesOfAlias } from "../../state/health.js";
import type { ClusterState } from "../../../common/model/model.js";

export function catalogOf(state: ClusterState): IndexCatalog {
  return {
    indices: state.indices,
    aliasNames: () => aliasNames(state),
    indexNamesOf: (alias) => indexNamesOfAlias(state, alias),
    isHiddenAlias: (alias) => isHiddenAlias(alias, state),
    filterOf: (alias, name) => aliasFilterOf(state, alias, name),
  };
}

export function isHiddenAlias(alias: string, state: ClusterState): boolean {
  const [name = ""] = indexNamesOfAlias(state, alias);
  return optionsOf(state.indices.get(name) ?? {}, alias).isHidden === true;
}

/** Converts each RestError of a selection, because gRPC has no status for it. */
export function withMasterErrors<Result>(selection: Steps<Result>): Steps<Result> {
  return withConvertedErrors(selection, (thrown) => {
    if (!(thrown instanceof RestError)) return thrown;
    const { index } = thrown.details;
    const code = thrown.statusCode === 404 ? "index_not_found" : "invalid_argument";
    const details = typeof index === "string" ? { index, indexUuid: "_na_" } : {};
    return new MasterError(code, thrown.message, details);
  });
}
