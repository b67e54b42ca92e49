/**
 * Records the ID of the node in its data directory. The masters know each copy by the ID of its
 * node. So under another ID, as after a change of the host name, the node would serve none of them.
 */
import { join } from "node:path";

import { exitCode, FatalError } from "../../common/base/errors.js";
import { shellWord } from "../../common/base/text.js";
import { type NodeFiles, readJsonFile, writeJsonFile } from "./files.js";

const ownerFile = "node-id.json";

/** The directory must be locked. @throws FatalError if it has copies of a node with another ID. */
export async function claimDirectory(
  files: NodeFiles,
  { dataDir, nodeId }: { readonly dataDir: string; readonly nodeId: string },
): Promise<void> {
  const path = join(dataDir, ownerFile);
  const owner = await readJsonFile(files, path).catch(() => undefined);
  if (owner === nodeId) return;
  const copies = await files.list(join(dataDir, "shards")).catch((): readonly string[] => []);
  if (typeof owner === "string" && copies.length > 0) {
    const text =
      `cannot use the data directory ${dataDir}: it has the copies of node ${owner}, but this ` +
      `node has the ID ${nodeId}. Start it with --node-id ${shellWord(owner)}, or set node_id. ` +
      `To keep the new ID, delete ${path}; the cluster then lists these copies as unused`;
    throw new FatalError(exitCode.config, text, { path, owner, nodeId });
  }
  // A node must start on a full disk, too. The next start repeats the write.
  await writeJsonFile(files, path, nodeId).catch(() => undefined);
}
