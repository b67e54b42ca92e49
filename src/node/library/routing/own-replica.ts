/** Adds the state of this node's replica to each read, which saves the primary a round trip. */
import type { ReplicaState, ReplicationLinks, Request } from "../replication/messages.js";
import type { StoredCopies } from "../replication/stored-copies.js";
import type { StoredCopy } from "../replication/stored-copy.js";

export function withOwnReplica(
  links: Pick<ReplicationLinks, "call">,
  copies: Pick<StoredCopies, "find">,
): Pick<ReplicationLinks, "call"> {
  return {
    call(address, method, request, limits) {
      if (method !== "Read") return links.call(address, method, request, limits);
      const read = request as Request<"Read">;
      const copy = read.target
        ? copies.find(read.target.index_uuid, read.target.shard_id)
        : undefined;
      const sent = { ...read, replica: stateOf(copy) };
      return links.call(address, method, sent as typeof request, limits);
    },
  };
}

function stateOf(copy: StoredCopy | undefined): ReplicaState | undefined {
  if (copy?.readable !== true || copy.removed || !copy.isFilled) return undefined;
  if (copy.authority !== undefined) return undefined;
  const { allocationId, primaryTerm: term } = copy.record;
  return { allocation_id: allocationId, term, position: copy.log.progress.end.position };
}
