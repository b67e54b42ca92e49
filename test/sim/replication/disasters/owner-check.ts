/** A renamed node may claim a directory of an older release only if the masters list its copies. */
import { claimAfterOrder } from "../../../../src/node/library/directory-owner.js";
import type { LibraryNode } from "../../../support/node-library/library-node.js";
import type { Scene } from "../scene.js";

const checkMs = 10_000;

/** Must be called at the start of the node. The claim writes no file. */
export async function checkClaim(scene: Scene, node: LibraryNode): Promise<void> {
  const { cluster, findings, coverage } = scene;
  const { nodeId } = node;
  const stopping = new AbortController();
  const stop = (): void => {
    stopping.abort();
  };
  const listedIds = new Set<string>();
  const noteListed = (): void => {
    const shards = scene.state.indices.sortedValues().flatMap((index) => index.shards);
    for (const copy of shards.flatMap((shard) => shard.copies))
      if (copy.nodeId === nodeId) listedIds.add(copy.allocationId);
  };
  const sink = { onDelta: noteListed, onSnapshot: noteListed, onEnd: stop };
  const watch = cluster.plane.watch(undefined, sink);
  const timer = cluster.clock.after(checkMs, stop);
  while (!node.isUp && !stopping.signal.aborted) await scene.wait(10);
  const { copies } = node;
  const done = (): Promise<undefined> => Promise.resolve(undefined);
  const writeSynced = (): Promise<undefined> => {
    const isListed = copies.some(({ record }) => listedIds.has(record.allocationId));
    // After a second renaming, the copies can belong to a later process.
    findings.expect(
      isListed || node.nodeId !== nodeId,
      "owner",
      () => `${nodeId} claims the copies of another node`,
    );
    return done();
  };
  if (copies.length > 0) coverage.count("renamed node with copies");
  const files = { read: done, writeSynced, rename: done, syncDirectory: done } as never;
  const options = { dataDir: "/data", nodeId };
  await claimAfterOrder({ files, options, clock: cluster.clock }, copies, stopping.signal);
  timer.cancel();
  watch.close();
}
