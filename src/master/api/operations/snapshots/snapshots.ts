/** Handlers of CreateSnapshot and DeleteSnapshots. */
import { invalidField, MasterError, rejectionError } from "../../../../common/base/errors.js";
import { mapSteps } from "../../../../common/base/steps.js";
import { shortened } from "../../../../common/base/text.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import { snapshotExists } from "../../../state/commands/snapshots.js";
import {
  type ClusterState,
  hasCapability,
  type IndexRecord,
  primaryOf,
} from "../../../../common/model/model.js";
import { cachedSnapshots, selectSnapshots, snapshotMissing, snapshotsFor } from "./catalog.js";
import { defaultContent, optionsOfContent, selectInCluster } from "./content.js";
import { nameBytesMax } from "./limits.js";
import { isPattern, labelOf, requireNames, snapshotNameProblem } from "./names.js";
import { findPolicy } from "./policies.js";
import type { SnapshotCall } from "./snapshot-call.js";

export async function createSnapshot(
  request: HandlerRequest<"CreateSnapshot">,
  call: SnapshotCall,
): Promise<ResponseOf<"CreateSnapshot">> {
  if (request.policy !== "") return runPolicy(request, call);
  const { repository, name } = request;
  const content = request.content ?? defaultContent;
  const options = optionsOfContent(content);
  call.requireWritable(repository, "create snapshot in");
  await requireNewName(repository, name, call);
  const { state, checkedVersion } = call;
  const names = await call.run(selectInCluster(content, state));
  const records = names.flatMap((one) => state.indices.get(one) ?? []);
  const indices = await call.run(
    mapSteps(records, (index) => {
      if (!options.allowsPartial) requireCapableNodes(index, state);
      return { name: index.name, uuid: index.uuid };
    }),
  );
  const snapshot = { repository, name, indices, ...options };
  const created = await call.write({ kind: "snapshot.create", snapshot, checkedVersion });
  return { uuid: created.indexUuid, name, repository };
}

async function runPolicy(
  request: HandlerRequest<"CreateSnapshot">,
  call: SnapshotCall,
): Promise<ResponseOf<"CreateSnapshot">> {
  if (request.repository !== "" || request.name !== "" || request.content !== null) {
    throw invalidField("policy", "a policy determines repository, name and content; omit them");
  }
  const { repository } = findPolicy(request.policy, call.state);
  call.requireWritable(repository, "create snapshot in");
  const { id, name } = await call.inTime(call.leader.runPolicy(request.policy));
  return { uuid: id, name, repository };
}

async function requireNewName(repository: string, name: string, call: SnapshotCall): Promise<void> {
  const problem = snapshotNameProblem(name);
  if (problem !== undefined) {
    const shown = shortened(name, nameBytesMax);
    const text = `${labelOf(repository, name)} Invalid snapshot name [${shown}], ${problem}`;
    throw new MasterError("invalid_snapshot_name", text, { repository });
  }
  const isTaken = (): boolean =>
    cachedSnapshots(repository, call).some(
      (entry) => entry.name === name && entry.clusterUuid === call.clusterUuid,
    );
  // Only the leader adds snapshots of this cluster, so its cache can prove that a name is free.
  if (call.leader.list(repository) !== undefined && !isTaken()) return;
  await call.inTime(call.leader.refresh(repository, "own"));
  if (isTaken()) throw rejectionError(snapshotExists(repository, name));
}

function requireCapableNodes(index: IndexRecord, { nodes }: ClusterState): void {
  for (const shard of index.shards) {
    const node = nodes.get(primaryOf(shard)?.nodeId ?? "");
    if (node === undefined || hasCapability(node, "snapshots")) continue;
    const text =
      `index [${index.name}] is on node [${node.nodeId}], which does not support snapshots; ` +
      `use a current quidditch-node, exclude the index with [-${index.name}], or set [partial]`;
    throw new MasterError("invalid_argument", text, { index: index.name, node: node.nodeId });
  }
}

export async function deleteSnapshots(
  { repository, names }: HandlerRequest<"DeleteSnapshots">,
  call: SnapshotCall,
): Promise<ResponseOf<"DeleteSnapshots">> {
  call.requireWritable(repository, "delete snapshot from");
  requireNames(names);
  const { clusterUuid } = call;
  const entries = await snapshotsFor(repository, names, call);
  const own = entries.filter((entry) => entry.clusterUuid === clusterUuid);
  const { selected, unmatched } = await call.run(selectSnapshots(own, names, clusterUuid));
  const missing = unmatched.find((name) => !isPattern(name));
  if (missing !== undefined) {
    const foreign = entries.find(({ id, name }) => id === missing || name === missing);
    if (foreign === undefined) throw snapshotMissing(repository, missing);
    const text =
      `${labelOf(repository, missing)} belongs to cluster ${foreign.clusterUuid}; delete it ` +
      "there, or use `quidditch-admin snapshot remove-cluster` if that cluster no longer exists";
    throw new MasterError("invalid_argument", text, { repository });
  }
  const snapshots = selected.map(({ id, name }) => ({ id, name }));
  if (snapshots.length === 0) return { names: [] };
  const { checkedVersion } = call;
  await call.write({ kind: "snapshot.delete", repository, snapshots, checkedVersion });
  // Other clusters see a deletion only when its marker is written.
  await call.waitForAll(snapshots, ({ id }, state) => !state.snapshotJobs.has(id));
  return { names: snapshots.map(({ name }) => name) };
}
