/**
 * Nodes report at different moments, so under writes a replica can seem to be ahead of its primary.
 * A second report of the primary tells this from a disk that was reset.
 */
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import { type HeldCopy, lacksOwnWrite } from "../../placement/view/copy-choice.js";
import { limits } from "../limits.js";
import type { ReportedShard } from "../requests/data-node.js";

type Copy = HeldCopy & { readonly shard: number };

/**
 * Returns the copies with a newer end of the log for each primary that seems to be behind.
 *
 * @param reportOf Returns undefined if the node does not respond. Its primaries then stay behind.
 */
export async function withLaterPrimaries<Given extends Copy>(
  copies: readonly Given[],
  reportOf: (nodeId: string) => Promise<readonly ReportedShard[] | undefined>,
): Promise<Given[]> {
  const byShard = Map.groupBy(copies, ({ indexUuid, shard }) => `${indexUuid}/${String(shard)}`);
  const behind = [...byShard.values()].flatMap((ofShard) =>
    ofShard.filter((copy) => copy.isPrimary && lacksOwnWrite(copy, ofShard)),
  );
  const later = new Map<Given, Given>();
  const byNode = Map.groupBy(behind, ({ nodeId }) => nodeId);
  await forEachLimited(byNode, limits.reportsInFlightCountMax, async ([nodeId, primaries]) => {
    const reported = new Map((await reportOf(nodeId))?.map((one) => [one.allocationId, one]));
    for (const primary of primaries) {
      const { logTerm, logPosition } = reported.get(primary.allocationId) ?? {};
      if (logTerm !== undefined) later.set(primary, { ...primary, logTerm, logPosition });
    }
  });
  return copies.map((copy) => later.get(copy) ?? copy);
}
