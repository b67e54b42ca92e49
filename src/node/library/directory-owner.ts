/**
 * Records the ID of the node in its data directory. The masters know each copy by the ID of its
 * node. So under another ID, as after a change of the host name, the node would serve none of them.
 */
import { join } from "node:path";

import type { Clock } from "../../common/base/clock.js";
import { exitCode, FatalError } from "../../common/base/errors.js";
import { shellWord } from "../../common/base/text.js";
import { pause } from "../../common/host/pause.js";
import { type NodeFiles, readJsonFile, writeJsonFile } from "./files.js";
import { ownerCheckMs } from "./limits.js";
import type { ControlledCopy } from "./copies/controlled-copy.js";

const ownerFile = "node-id.json";

interface Place {
  readonly dataDir: string;
  readonly nodeId: string;
}

/** The directory must be locked. @throws FatalError if it has copies of a node with another ID. */
export async function claimDirectory(files: NodeFiles, place: Place): Promise<void> {
  const { dataDir, nodeId } = place;
  const path = join(dataDir, ownerFile);
  const owner = await ownerOf(files, place);
  if (owner === nodeId) return;
  const copies = await files.list(join(dataDir, "shards")).catch((): readonly string[] => []);
  if (copies.length === 0) await recordOwner(files, place);
  if (copies.length === 0 || typeof owner !== "string") return;
  const text =
    `cannot use the data directory ${dataDir}: it has the copies of node ${owner}, but this ` +
    `node has the ID ${nodeId}. Start it with --node-id ${shellWord(owner)}, or set node_id. ` +
    `To keep the new ID, delete ${path}; the cluster then lists these copies as unused`;
  throw new FatalError(exitCode.config, text, { path, owner, nodeId });
}

/**
 * For a directory whose copies have no recorded owner. An order for one of them proves that the
 * masters know it under this ID. A write block does not: they also send it to unknown primaries,
 * and to those of deleted indices. So a directory with only blocked copies stays without an owner.
 */
export async function claimAfterOrder(
  { files, options, clock }: { files: NodeFiles; options: Place; clock: Clock },
  firstCopies: readonly Pick<ControlledCopy, "confirmedEpoch" | "removed">[],
  stopping: AbortSignal,
): Promise<void> {
  if ((await ownerOf(files, options)) === options.nodeId) return;
  while (!stopping.aborted && firstCopies.some(({ removed }) => !removed)) {
    const isProven = firstCopies.some(({ confirmedEpoch }) => confirmedEpoch > 0);
    if (isProven && (await recordOwner(files, options))) return;
    await pause(clock, ownerCheckMs, stopping);
  }
}

function ownerOf(files: NodeFiles, { dataDir }: Place): Promise<unknown> {
  return readJsonFile(files, join(dataDir, ownerFile)).catch(() => undefined);
}

/** Returns false after an error, because a node must also start on a full disk. */
function recordOwner(files: NodeFiles, { dataDir, nodeId }: Place): Promise<boolean> {
  return writeJsonFile(files, join(dataDir, ownerFile), nodeId).then(
    () => true,
    () => false,
  );
}
