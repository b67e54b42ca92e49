/** The step of an adoption in which new masters take over the cluster of their data nodes. */
import type { ClusterAdopt } from "../../state/commands/cluster-adoption.js";
import { holdEntry } from "../../state/settings/held-deletions.js";
import type { CallContext } from "../call-context.js";
import type { AllocationDeps } from "./allocation-deps.js";
import { nowMsOf } from "./dangling-indices.js";
import { writeOptions } from "./indices.js";

/** Holds the deletions first, so that an interruption cannot omit that. */
export async function takeOver(
  command: ClusterAdopt,
  context: CallContext,
  deps: AllocationDeps,
): Promise<void> {
  const changes = holdEntry(nowMsOf(deps));
  await deps.writer.write({ kind: "cluster.settings", changes }, writeOptions(context));
  await deps.writer.write(command, writeOptions(context));
}
