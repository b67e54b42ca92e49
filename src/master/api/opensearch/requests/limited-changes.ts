/** The checks of changes by a limited token, besides the selection of existing indices. */
import { isJsonObject } from "../../../../common/base/canonical-json.js";
import { MasterError } from "../../../../common/base/errors.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { autoCreationKey, requireAutoCreation } from "../../../../common/rest/auto-creation.js";
import type { IndexLimit } from "../../../../common/security/access/index-limit.js";
import type { NewIndex } from "../../operations/indices.js";
import { limitFor } from "../../operations/limited-state.js";
import type { ChangeRequest, HttpDeps } from "../../rest/route.js";

/** These decide where copies are, whether they can be deleted, and whether a full disk gets writes. */
const operatorPrefixes = [
  ...[
    "routing.",
    "tiering.",
    "allocation.",
    "unassigned.",
    "lifecycle.",
    "plugins.",
    "opendistro.",
  ],
  ...["blocks.delete", "blocks.read_only", "blocks.metadata"],
].map((name) => `index.${name}`);

type Change = Pick<ChangeRequest, "context" | "body">;
type Deps = Pick<HttpDeps, "controlPlane">;

export function limitOfChange({ context }: Change, deps: Deps): IndexLimit | undefined {
  return limitFor(context.caller, deps.controlPlane.local().state);
}

/** For a new index or data stream. It must precede each lookup of the name. @throws MasterError */
export function requireCreatable(name: string, change: Change, deps: Deps): void {
  const limit = limitOfChange(change, deps);
  limit?.require(name);
  if (limit?.caller.limits.role !== "shipper") return;
  const { body = {} } = change;
  if (!isJsonObject(body) || Object.keys(body).length > 0)
    throw limit.denial("create an index with a body, because a template must define it");
  requireAutoCreation(name, settingsOf(deps)[autoCreationKey]);
}

function settingsOf({ controlPlane }: Deps): ClusterState["settings"] {
  return controlPlane.local().state.settings;
}

/** The settings and aliases of templates are not checked, because an operator has stored them. */
export function requireAllowedParts({ asked }: NewIndex, limit: IndexLimit | undefined): void {
  for (const alias of Object.keys(asked.aliases)) limit?.require(alias);
  requireAllowedSettings(Object.keys(asked.settings.named), limit);
}

/** @param keys A key with `*` resets all its matches. */
export function requireAllowedSettings(
  keys: Iterable<string>,
  limit: IndexLimit | undefined,
): void {
  if (limit === undefined) return;
  for (const key of keys) {
    const [start = ""] = key.split("*");
    const overlaps = (prefix: string): boolean =>
      start.startsWith(prefix) || (start !== key && prefix.startsWith(start));
    if (operatorPrefixes.some(overlaps))
      throw limit.denial(`change the setting [${key.slice(0, 100)}]`);
  }
}

/** The conflict of an alias from a template would name the other indices of that alias. */
export function withoutForbiddenNames(thrown: unknown, limit: IndexLimit | undefined): unknown {
  const alias = thrown instanceof MasterError ? thrown.details["alias"] : undefined;
  if (typeof alias !== "string" || limit?.allows(alias) !== false) return thrown;
  return limit.denial("make this change, because one of its aliases conflicts with another index");
}
