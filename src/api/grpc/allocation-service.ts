/**
 * Maps each method of AllocationAdmin, the gRPC service with which operators manage shard
 * placement, data nodes and settings, to its handler. Every member accepts all calls, and forwards
 * those in `leaderMethods` to the leader.
 */
import type { UntypedServiceImplementation } from "@grpc/grpc-js";

import type { AllocationDeps } from "./allocation-deps.js";
import {
  clearNodeIntent,
  type DrainCall,
  DrainWatches,
  listNodeIntents,
  setNodeIntent,
} from "./node-intents.js";
import { explainShard, safeToRestart } from "./explain-shard.js";
import {
  listDataNodes,
  listIndices,
  listMoves,
  listRecoveries,
  listShardFigures,
} from "./lists.js";
import { applyPlan, planAllocation } from "./plans.js";
import { reroute, retryFailed } from "./reroute.js";
import {
  getClusterSettings,
  listSettingsHistory,
  revertSettings,
  setIndexState,
  updateClusterSettings,
} from "./cluster-settings.js";
import { listDeletedIndices, purgeIndex, undeleteIndex } from "./deleted-indices.js";
import { adoptIndex, discardIndex } from "./dangling-indices.js";
import { removeNode } from "./node-registration.js";
import {
  type Answer,
  type CallContext,
  type Gate,
  type Handler,
  type Methods,
  unaryMethods,
} from "./call.js";
import {
  type AtLeader,
  type LeaderContext,
  type LeaderMethod,
  memberMethods,
} from "./leader-calls.js";

export const allocationServiceName = "quidditch.master.AllocationAdmin";

export interface AllocationService {
  readonly implementation: UntypedServiceImplementation;
  endAll(): void;
}

export function allocationService(deps: AllocationDeps, gate: Gate): AllocationService {
  const drains = new DrainWatches(deps, gate);
  return {
    implementation: {
      ...unaryMethods(allocationMethods(deps), deps, gate),
      WatchDrain: (call: DrainCall) => {
        drains.serve(call);
      },
    },
    endAll: () => {
      drains.endAll();
    },
  };
}

export function allocationMethods(deps: AllocationDeps): Methods {
  const onAnyMember = memberMethods(
    {
      ClearNodeIntent: asAnswer(clearNodeIntent),
      RetryFailed: asAnswer(retryFailed),
      ListMoves: asAnswer(listMoves),
      ListIndices: asAnswer(listIndices),
      GetClusterSettings: asAnswer(getClusterSettings),
      UpdateClusterSettings: asAnswer(updateClusterSettings),
      SetExpiringSettings: asAnswer(updateClusterSettings),
      ListSettingsHistory: asAnswer(listSettingsHistory),
      RevertSettings: asAnswer(revertSettings),
      ListDeletedIndices: asAnswer(listDeletedIndices),
      UndeleteIndex: asAnswer(undeleteIndex),
      PurgeIndex: asAnswer(purgeIndex),
      OpenIndex: asAnswer(setIndexState("open")),
      CloseIndex: asAnswer(setIndexState("closed")),
    },
    deps,
  );
  return { ...onAnyMember, ...leaderMethods(deps) };
}

type MemberHandler<Request, Response> = (
  request: Request,
  context: CallContext,
  deps: AllocationDeps,
) => Promise<Response>;

function asAnswer<Request, Response>(
  handle: MemberHandler<Request, Response>,
): MemberHandler<Request, Answer<Response>> {
  return async (request, context, deps) => ({ message: await handle(request, context, deps) });
}

function leaderMethods(deps: AllocationDeps): Methods {
  const method =
    (isRepeatable: boolean) =>
    <Request, Response>(
      name: LeaderMethod,
      handle: (
        request: Request,
        at: AtLeader,
        deps: AllocationDeps,
      ) => Promise<Response> | Response,
    ): Handler<Request, unknown> =>
    async (request: Request, context) => {
      const serve = async (leader: LeaderContext): Promise<Response> =>
        handle(request, { context, leader }, deps);
      const call = { method: name, request, context, isRepeatable, serve };
      return { message: await deps.leaderCalls.run(call) };
    };
  // If the outcome of a forwarded call is unknown, only a `repeatable` call is sent again.
  const repeatable = method(true);
  const once = method(false);
  return {
    SetNodeIntent: repeatable("SetNodeIntent", setNodeIntent),
    ListNodeIntents: repeatable("ListNodeIntents", listNodeIntents),
    SafeToRestart: repeatable("SafeToRestart", safeToRestart),
    ExplainShard: repeatable("ExplainShard", explainShard),
    ListDataNodes: repeatable("ListDataNodes", listDataNodes),
    ListRecoveries: repeatable("ListRecoveries", listRecoveries),
    ListShardFigures: repeatable("ListShardFigures", listShardFigures),
    // Changes nothing, but is not repeated: a plan that crashes one leader must not crash the next.
    PlanAllocation: once("PlanAllocation", planAllocation),
    Reroute: once("Reroute", reroute),
    RemoveNode: once("RemoveNode", removeNode),
    AdoptIndex: once("AdoptIndex", adoptIndex),
    DiscardIndex: once("DiscardIndex", discardIndex),
    ApplyPlan: once("ApplyPlan", applyPlan),
  };
}
