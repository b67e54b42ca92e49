/** The rules for the indices of a limited token. */
import { limitedRoleOf, limitedRoles } from "../../common/base/access-role.js";
import {
  type AccessToken,
  backingPrefix,
  type TokenLimits,
} from "../../common/model/access-token.js";
import { limits } from "../../common/model/limits.js";
import { rejection, type Rejection } from "./outcome.js";
import { indexNameProblem, invalid } from "./validation.js";

export function indicesProblem(indices: readonly string[]): Rejection | undefined {
  const countMax = limits.tokenIndicesCountMax;
  if (indices.length === 0 || indices.length > countMax)
    return invalid("the indices of a token", `must be 1 to ${countMax} names or prefixes`);
  return indices.map(entryProblem).find((problem) => problem !== undefined);
}

function entryProblem(entry: string): Rejection | undefined {
  if (entry === "*") return undefined;
  const name = entry.replace(/\*$/, "");
  const label = `the index [${entry.slice(0, 100)}] of a token`;
  if (/[*,]/.test(name))
    return invalid(label, "must be one name, or one prefix with [*] at its end; repeat --index");
  if (name.startsWith(backingPrefix))
    return invalid(label, "belongs to a data stream; name the stream, which covers its indices");
  return entry === ".*" ? undefined : indexNameProblem("index", name);
}

/** @param advice For indices with a role that cannot be limited. */
export function roleProblem(
  { name, role }: Pick<AccessToken, "name" | "role">,
  indices: readonly string[] | undefined,
  advice: string,
): Rejection | undefined {
  const rejected = (text: string): Rejection =>
    rejection("invalid_argument", text, { token: name });
  if (indices === undefined) {
    if (role !== "shipper" && role !== "writer") return undefined;
    return rejected(`the role [${role}] needs indices; add --index NAME, or --index '*' for all`);
  }
  if (limitedRoleOf(role) !== undefined) return undefined;
  return rejected(
    `token [${name}] cannot have both the role [${role}] and indices; only ` +
      `[${limitedRoles.join(", ")}] can be limited. ${advice}`,
  );
}

/** Keeps the revision if the rights stay the same, so that scrolls and tasks continue. */
export function limitsOf(
  known: AccessToken | undefined,
  { role, indices }: Pick<AccessToken, "role"> & Pick<TokenLimits, "indices">,
  version: number,
): TokenLimits {
  const sorted = [...new Set(indices)].sort();
  const same = known?.role === role ? known.limits : undefined;
  return same?.indices.join() === sorted.join() ? same : { indices: sorted, revision: version };
}
