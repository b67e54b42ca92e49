/** A token with the role `shipper` only adds documents. */
import type { IndexLimit } from "../../../common/security/access/index-limit.js";
import { itemError } from "./errors.js";
import type { Write } from "./writes.js";

/** Turns the action `index` of a shipper into `create`, and gives its other changes an error. */
export function permittedWrite<One extends Write>(write: One, limit: IndexLimit | undefined): One {
  if (limit?.caller.limits.role !== "shipper" || write.error !== undefined) return write;
  const adds = write.action === "index" || write.action === "create";
  if (adds && (write.expected ?? write.version) === undefined)
    return { ...write, action: "create" };
  return { ...write, error: itemError(limit.denial("change or delete a document")) };
}
