/** Maps each unary method to its handler, and runs it where the table of methods says. */
import {
  type HandlerRequest,
  type HandlerResponse,
  methodFacts,
  type MethodWith,
  type ResponseOf,
  type UnaryMethod,
} from "../../../common/net/protocol/methods.js";
import { isAllowed } from "../../../common/security/access/callers.js";
import type { AllocationDeps } from "./allocation-deps.js";
import type { CallContext } from "../call-context.js";
import type { AtLeader, LeaderContext, LeaderMethod } from "./leader-calls.js";
import { type AccessDeps, getAccess } from "./client-access.js";
import {
  getClusterSettings,
  listSettingsHistory,
  revertSettings,
  setIndexState,
  updateClusterSettings,
} from "./cluster-settings.js";
import {
  getClusterState,
  getIndexMetadata,
  type ReadDeps,
  type StaleResponse,
} from "./cluster-state.js";
import { adoptAllIndices } from "./adopt-all.js";
import { adoptIndex } from "./adopt-index.js";
import { discardIndex } from "./discard-index.js";
import { listDeletedIndices, purgeIndex, undeleteIndex } from "./deleted-indices.js";
import { explainShard, safeToRestart } from "./explain-shard.js";
import { createIndex, deleteIndex, updateIndexSettings } from "./indices.js";
import {
  listDataNodes,
  listIndices,
  listMoves,
  listRecoveries,
  listShardFigures,
} from "./lists.js";
import {
  addMember,
  finishUpgrade,
  getUpgrade,
  listEvents,
  listFindings,
  listMembers,
  moveCluster,
  promoteMember,
  removeMember,
  replaceMember,
  reportBackup,
  rewriteLog,
  setLogLevel,
  transferLeadership,
  updateMember,
} from "./master-admin.js";
import { clearNodeIntent, listNodeIntents, setNodeIntent } from "./node-intents.js";
import { type NodeDeps, nodeHeartbeat, registerNode, unregisterNode } from "./node-registration.js";
import { removeNode } from "./node-removal.js";
import { applyPlan, planAllocation } from "./plans.js";
import { reroute, retryFailed } from "./reroute.js";
import { allocateShard, rebalanceShards, reportShardFailed, reportShardStarted } from "./shards.js";
import { createLimitedToken, createToken, listTokens, revokeToken, updateToken } from "./tokens.js";
import { addGuessedFields } from "./guessed-fields.js";
import { explainLifecycle } from "./lifecycle/explain.js";
import {
  deleteLifecyclePolicy,
  listLifecyclePolicies,
  putLifecyclePolicy,
} from "./lifecycle/policies.js";
import { updateIndexLifecycle } from "./lifecycle/update-indices.js";
import { listSnapshots } from "./snapshots/list-snapshots.js";
import {
  deleteSnapshotPolicy,
  enableSnapshotPolicy,
  listSnapshotPolicies,
  putSnapshotPolicy,
} from "./snapshots/policies.js";
import {
  cleanUpRepository,
  deleteRepository,
  listRepositories,
  putRepository,
  verifyRepository,
} from "./snapshots/repositories.js";
import { getRestore } from "./snapshots/restore-progress.js";
import { getSnapshotTest, testSnapshot } from "./snapshots/restore-tests.js";
import { restoreSnapshot } from "./snapshots/restore.js";
import { withSnapshotCall } from "./snapshots/snapshot-call.js";
import { createSnapshot, deleteSnapshots } from "./snapshots/snapshots.js";
import {
  createDataStream,
  deleteDataStreams,
  listDataStreams,
  rollOverDataStream,
} from "./streams/streams.js";

export interface HandlerDeps extends AllocationDeps, NodeDeps, ReadDeps, AccessDeps {}

export type LocalMethod = MethodWith<{ isLocal: true }>;
type DepsOf<M> = M extends LocalMethod ? AllocationDeps : HandlerDeps;

/** A Buffer is an encoded response. Local callers get the message as is, so it needs all fields. */
type Result<M extends UnaryMethod> =
  Buffer | (M extends LocalMethod ? ResponseOf<M> : HandlerResponse<M> | StaleResponse);

/**
 * Declare a handler as a function with the return type `HandlerResponse<M>`, or `ResponseOf<M>` if
 * the method is local. The compiler accepts unknown fields in the response of a constant that has
 * only this type.
 */
type Handler<M extends UnaryMethod> = (
  request: HandlerRequest<M>,
  context: M extends MethodWith<{ runsOn: "leader" }> ? AtLeader : CallContext,
  deps: DepsOf<M>,
) => Result<M> | Promise<Result<M>>;

const handlers: { readonly [M in UnaryMethod]: Handler<M> } = {
  GetClusterState: getClusterState,
  CreateIndex: createIndex,
  DeleteIndex: deleteIndex,
  UpdateIndexSettings: updateIndexSettings,
  GetIndexMetadata: getIndexMetadata,
  AllocateShard: allocateShard,
  RebalanceShards: rebalanceShards,
  RegisterNode: registerNode,
  UnregisterNode: unregisterNode,
  NodeHeartbeat: nodeHeartbeat,
  ReportShardStarted: reportShardStarted,
  ReportShardFailed: reportShardFailed,
  AddGuessedFields: addGuessedFields,
  GetAccess: getAccess,
  SetNodeIntent: setNodeIntent,
  ClearNodeIntent: clearNodeIntent,
  ListNodeIntents: listNodeIntents,
  SafeToRestart: safeToRestart,
  Reroute: reroute,
  RetryFailed: retryFailed,
  ExplainShard: explainShard,
  PlanAllocation: planAllocation,
  ApplyPlan: applyPlan,
  ListMoves: listMoves,
  GetClusterSettings: getClusterSettings,
  UpdateClusterSettings: updateClusterSettings,
  SetExpiringSettings: updateClusterSettings,
  ListSettingsHistory: listSettingsHistory,
  RevertSettings: revertSettings,
  OpenIndex: setIndexState("open"),
  CloseIndex: setIndexState("closed"),
  ListDataNodes: listDataNodes,
  ListIndices: listIndices,
  ListShardFigures: listShardFigures,
  RemoveNode: removeNode,
  ListRecoveries: listRecoveries,
  AdoptIndex: adoptIndex,
  AdoptAllIndices: adoptAllIndices,
  DiscardIndex: discardIndex,
  ListDeletedIndices: listDeletedIndices,
  UndeleteIndex: undeleteIndex,
  PurgeIndex: purgeIndex,
  PutRepository: withSnapshotCall(putRepository),
  ListRepositories: listRepositories,
  DeleteRepository: withSnapshotCall(deleteRepository),
  VerifyRepository: withSnapshotCall(verifyRepository),
  CleanUpRepository: withSnapshotCall(cleanUpRepository),
  CreateSnapshot: withSnapshotCall(createSnapshot),
  ListSnapshots: withSnapshotCall(listSnapshots),
  DeleteSnapshots: withSnapshotCall(deleteSnapshots),
  RestoreSnapshot: withSnapshotCall(restoreSnapshot),
  GetRestore: withSnapshotCall(getRestore),
  TestSnapshot: withSnapshotCall(testSnapshot),
  GetSnapshotTest: withSnapshotCall(getSnapshotTest),
  PutSnapshotPolicy: withSnapshotCall(putSnapshotPolicy),
  ListSnapshotPolicies: withSnapshotCall(listSnapshotPolicies),
  EnableSnapshotPolicy: withSnapshotCall(enableSnapshotPolicy),
  DeleteSnapshotPolicy: withSnapshotCall(deleteSnapshotPolicy),
  CreateDataStream: createDataStream,
  ListDataStreams: listDataStreams,
  RollOverDataStream: rollOverDataStream,
  DeleteDataStreams: deleteDataStreams,
  PutLifecyclePolicy: putLifecyclePolicy,
  ListLifecyclePolicies: listLifecyclePolicies,
  DeleteLifecyclePolicy: deleteLifecyclePolicy,
  UpdateIndexLifecycle: updateIndexLifecycle,
  ExplainLifecycle: explainLifecycle,
  ListMembers: listMembers,
  AddMember: addMember,
  PromoteMember: promoteMember,
  RemoveMember: removeMember,
  ReplaceMember: replaceMember,
  UpdateMember: updateMember,
  TransferLeadership: transferLeadership,
  GetUpgrade: getUpgrade,
  FinishUpgrade: finishUpgrade,
  MoveCluster: moveCluster,
  RewriteLog: rewriteLog,
  CreateToken: createToken,
  CreateLimitedToken: createLimitedToken,
  UpdateToken: updateToken,
  ListTokens: listTokens,
  RevokeToken: revokeToken,
  ReportBackup: reportBackup,
  ListFindings: listFindings,
  ListEvents: listEvents,
  SetLogLevel: setLogLevel,
};

/** The caller must pass a request of the method's type. */
export type BoundHandler = (request: object, context: CallContext) => Promise<unknown>;

/** Returns a function that runs the handler on this member, or forwards the call to the leader. */
export function bindHandler<M extends UnaryMethod>(name: M, deps: DepsOf<M>): BoundHandler {
  const handle = handlers[name] as (request: object, context: object, deps: object) => unknown;
  const method = name as LeaderMethod;
  const { leaderCalls } = deps;
  switch (methodFacts[name].runsOn) {
    case "receiver":
      return async (request, context) => await handle(request, context, deps);
    case "member":
      return (request, context) =>
        leaderCalls.hereOrAtLeader({ method, request, context }, () =>
          Promise.resolve(handle(request, context, deps)),
        );
    case "leader":
      return async (given, context) => {
        const request = withinRights(name, given, context);
        const serve = async (leader: LeaderContext): Promise<unknown> =>
          await handle(request, { context, leader }, deps);
        return await leaderCalls.run({ method, request, context, serve });
      };
  }
}

/** The receiving member must limit a request, because a forwarded call has the role admin. */
function withinRights(method: UnaryMethod, request: object, { caller }: CallContext): object {
  if (method !== "RestoreSnapshot") return request;
  const mayStorePolicies = isAllowed(caller, methodFacts.PutSnapshotPolicy.permission);
  return mayStorePolicies ? request : { ...request, skip_policies: true };
}
