/** Handlers that register, list, verify, clean up and remove repositories. */
import { invalidField, MasterError, rejectionError } from "../../../../common/base/errors.js";
import type { HandlerRequest, ResponseOf } from "../../../../common/net/protocol/methods.js";
import type { ClusterState } from "../../../../common/model/model.js";
import type { Repository } from "../../../../common/model/repository.js";
import { jobsOf, repositoryNotFound } from "../../../state/snapshots/repository-use.js";
import type { CallContext } from "../../call-context.js";
import type { WriteDeps } from "../indices.js";
import { CommandDraft } from "./command-draft.js";
import { isPattern, requireNames, selectByName } from "./names.js";
import { requestedRepository } from "./repository-settings.js";
import type { SnapshotCall } from "./snapshot-call.js";

export async function putRepository(
  request: HandlerRequest<"PutRepository">,
  call: SnapshotCall,
): Promise<ResponseOf<"PutRepository">> {
  call.requireFeature();
  const { spec, warnings } = requestedRepository(request, call.state);
  const command = { kind: "repository.set", repository: spec } as const;
  // A request that the state rejects must leave no files.
  new CommandDraft(call).add(command);
  const options = { isRegistration: true, checksAllNodes: !request.skip_verification };
  const { nodeIds, id } = await call.inTime(call.leader.verify(spec, options));
  await call.write({ ...command, ...(id !== undefined && { id }) });
  return { node_ids: [...nodeIds], warnings };
}

export async function listRepositories(
  { names }: HandlerRequest<"ListRepositories">,
  context: CallContext,
  deps: Pick<WriteDeps, "reader">,
): Promise<ResponseOf<"ListRepositories">> {
  const { state } = await deps.reader.read("linearizable", context);
  const repositories = selectRepositories(state, names, (name) => !isPattern(name)).map(
    ({ name, location, settings }) => ({ name, type: location.type, settings }),
  );
  return { repositories };
}

export async function deleteRepository(
  request: HandlerRequest<"DeleteRepository">,
  call: SnapshotCall,
): Promise<ResponseOf<"DeleteRepository">> {
  requireNames(request.names);
  const names = selectRepositories(call.state, request.names, () => true).map(({ name }) => name);
  const draft = new CommandDraft(call);
  for (const name of names) draft.add({ kind: "repository.delete", name });
  // A deleted snapshot without its marker would return with the next registration.
  const deletions = names.flatMap((name) => jobsOf(call.state, name));
  await call.waitForAll(deletions, ({ id }, state) => !state.snapshotJobs.has(id));
  await draft.commit();
  return { names };
}

function selectRepositories(
  state: ClusterState,
  names: readonly string[],
  mustMatch: (name: string) => boolean,
): readonly Repository[] {
  const { selected, unmatched } = selectByName([...state.repositories.sortedValues()], names);
  const missing = unmatched.find(mustMatch);
  if (missing !== undefined) throw rejectionError(repositoryNotFound(missing));
  return selected;
}

export async function verifyRepository(
  { name }: HandlerRequest<"VerifyRepository">,
  call: SnapshotCall,
): Promise<ResponseOf<"VerifyRepository">> {
  const repository = call.repository(name);
  const options = { isRegistration: false, checksAllNodes: true };
  const { nodeIds } = await call.inTime(call.leader.verify(repository, options));
  return { node_ids: [...nodeIds], warnings: [] };
}

export async function cleanUpRepository(
  request: HandlerRequest<"CleanUpRepository">,
  call: SnapshotCall,
): Promise<ResponseOf<"CleanUpRepository">> {
  const { name, dead_cluster_uuid: uuid } = request;
  call.requireWritable(name, "run cleanup on");
  if (uuid !== "") requireRemovable(request, call.clusterUuid);
  const work = uuid === "" ? call.leader.cleanUp(name) : call.leader.removeCluster(name, uuid);
  return { deleted_objects: await call.inTime(work), deleted_bytes: 0 };
}

function requireRemovable(request: HandlerRequest<"CleanUpRepository">, ownUuid: string): void {
  const uuid = request.dead_cluster_uuid;
  if (!/^[\w-]{1,64}$/.test(uuid) || uuid === ownUuid) {
    throw invalidField("dead_cluster_uuid", "name another cluster by the UUID in its snapshots");
  }
  if (request.accept_data_loss) return;
  const text = `all snapshots of cluster ${uuid} would be lost; confirm it with accept_data_loss`;
  throw new MasterError("invalid_argument", text);
}
