/** The parts of a node as a limited token may use them. */
import { type Caller, isLimited } from "../../../common/security/access/callers.js";
import { IndexLimit } from "../../../common/security/access/index-limit.js";
import { ownerOf } from "../cluster/owners.js";
import { IndexNames } from "../requests/index-names.js";
import type { HttpDeps } from "./http-deps.js";

const known = new WeakMap<Caller, HttpDeps>();

export function depsFor(caller: Caller, deps: HttpDeps): HttpDeps {
  if (!isLimited(caller)) return deps;
  let limited = known.get(caller);
  if (limited === undefined) {
    const limit = new IndexLimit(caller, deps.view, (error) => {
      deps.denials.add(error, "index");
    });
    limited = { ...deps, names: new IndexNames(deps, limit), taskOwner: ownerOf(caller) };
    known.set(caller, limited);
  }
  return limited;
}
