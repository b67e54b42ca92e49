/** Excuses exactly the losses that the product has announced, and checks its choice of a copy. */
import { limits } from "../../../../src/common/model/limits.js";
import type { Assignment } from "../../../../src/master/state/commands/shard-assign.js";
import type { DiskCopy } from "./disks.js";
import { agrees, has, idsOf, lackedBy, type Write } from "./ledger.js";
import type { Stage } from "./stage.js";

export type Forced = Extract<Assignment, { readonly action: "stalePrimary" | "emptyPrimary" }>;

/**
 * Returns the writes that a text such as `the changes of 2 documents ("a", "b")` covers. A text
 * without a complete list covers them all, if its number is high enough.
 */
export function announcedIn(text: string, writes: readonly Write[]): readonly Write[] {
  const counts = [...text.matchAll(/(\d+) documents?/g)].map(([, count]) => Number(count));
  const stored = writes.filter((write) => write.text !== undefined);
  const isVague = /an unknown part|a failed copy|all later documents|that only it has/.test(text);
  const isSummary = /, \.\.\.\)|the \d+ documents?/.test(text);
  const total = counts.reduce((sum, count) => sum + count, 0);
  if (isVague || (isSummary && total >= stored.length)) return writes;
  return writes.filter(({ id }) => text.includes(JSON.stringify(id)));
}

/**
 * A forced primary must name the lost writes of reachable copies, and each stopped node whose copy
 * it replaces. `before` has the reachable copies from before the command.
 */
export function excuseForced(
  { scene, disks, ledger }: Stage,
  { indexUuid, shard, nodeId, action }: Forced,
  { before, output }: { readonly before: readonly DiskCopy[]; readonly output: string },
): void {
  const copies = before.filter((copy) => copy.indexUuid === indexUuid && copy.shard === shard);
  const chosen = copies.find(({ node }) => action === "stalePrimary" && node.nodeId === nodeId);
  const writes = ledger.of(indexUuid, shard);
  // The masters can know a renamed node under a former name.
  const isNamed = ({ node }: DiskCopy): boolean =>
    output.includes(`node [${node.nodeId.replace(/r+$/, "")}`);
  const unnamed = disks.copies.filter((copy) => disks.isMounted(copy.node) && !isNamed(copy));
  const unreachable = lackedBy(copies, writes);
  const kept = unreachable.filter(
    (write) => write.text !== undefined && unnamed.some((copy) => has(copy, write)),
  );
  ledger.excuse(
    unreachable.filter((write) => !kept.includes(write)),
    "only on lost nodes",
  );
  const reachable = writes.filter((write) => !unreachable.includes(write));
  const lacking = lackedBy(chosen ? [chosen] : [], reachable);
  const better = copies.find((copy) => copy !== chosen && isBetter(copy, chosen, writes));
  scene.findings.expect(
    better === undefined,
    "advice",
    () => `${nodeId} is advised, but ${better?.node.nodeId} also has ${idsOf(lacking)}`,
  );
  // An empty primary agrees with each deletion.
  const deletions = chosen ? [] : lacking.filter(({ text }) => text === undefined);
  ledger.excuse([...deletions, ...announcedIn(output, lacking)], "named by a forced primary");
}

/** After a restore, copies can have different histories, and none is better. */
function isBetter(copy: DiskCopy, chosen: DiskCopy | undefined, writes: readonly Write[]): boolean {
  const termsApart = Math.abs(copy.primaryTerm - (chosen ?? copy).primaryTerm);
  const hasAll = writes.every((write) => !agrees(chosen, write) || agrees(copy, write));
  const hasMore = writes.some((write) => has(copy, write) && !agrees(chosen, write));
  const isPartial = copy.store.progress.includes("snapshotAfterId");
  return !isPartial && termsApart < limits.restoredTermGapCount / 2 && hasAll && hasMore;
}
