/** Rejects requests to indices with a block, as OpenSearch does. */
import type { IndexRecord } from "../../state/model.js";
import { RestError } from "./errors.js";

/**
 * Use of the settings, mappings and aliases of an index. `none` is for requests that no block
 * rejects.
 */
export type Access = "none" | "read" | "write" | "delete";

interface Block {
  readonly key: string;
  readonly description: string;
  readonly rejects: readonly Access[];
}

const readOnlyAllowDelete: Block = {
  key: "index.blocks.read_only_allow_delete",
  description:
    "TOO_MANY_REQUESTS/12/disk usage exceeded flood-stage watermark, index has " +
    "read-only-allow-delete block",
  rejects: ["write"],
};
const blocks: readonly Block[] = [
  {
    key: "index.blocks.metadata",
    description: "FORBIDDEN/9/index metadata (api)",
    rejects: ["read", "write", "delete"],
  },
  {
    key: "index.blocks.read_only",
    description: "FORBIDDEN/5/index read-only (api)",
    rejects: ["write", "delete"],
  },
  readOnlyAllowDelete,
  { key: "index.blocks.delete", description: "FORBIDDEN/index delete (api)", rejects: ["delete"] },
];

/** @throws RestError `cluster_block_exception` for the first index with a block. */
export function requireUnblocked(indices: readonly IndexRecord[], access: Access): void {
  const rejecting = blocks.filter(({ rejects }) => rejects.includes(access));
  for (const { name, settings } of indices) {
    const first = rejecting.find(({ key }) => settings.custom[key] === "true");
    if (first === undefined) continue;
    const found = rejecting.filter(({ key }) => settings.custom[key] === "true");
    const list = found.map(({ description }) => description).join(", ");
    const text =
      `index [${name}] blocked by: [${list}]; to remove the block, set only [${first.key}] to ` +
      "null with PUT /{index}/_settings";
    const status = found.every((block) => block === readOnlyAllowDelete) ? 429 : 403;
    throw new RestError(status, "cluster_block_exception", text);
  }
}
