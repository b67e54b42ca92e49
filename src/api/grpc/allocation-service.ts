/** AllocationAdmin: the handler of each method, and which of them run on the leader. */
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
  const byMember = memberMethods(
    {
      ClearNodeIntent: answering(clearNodeIntent),
      RetryFailed: answering(retryFailed),
      ListMoves: answering(listMoves),
      ListIndices: answering(listIndices),
      GetClusterSettings: answering(getClusterSettings),
      UpdateClusterSettings: answering(updateClusterSettings),
      SetExpiringSettings: answering(updateClusterSettings),
      ListSettingsHistory: answering(listSettingsHistory),
      RevertSettings: answering(revertSettings),
      ListDeletedIndices: answering(listDeletedIndices),
      UndeleteIndex: answering(undeleteIndex),
      PurgeIndex: answering(purgeIndex),
      OpenIndex: answering(setIndexState("open")),
      CloseIndex: answering(setIndexState("closed")),
    },
    deps,
  );
  return { ...byMember, ...leaderMethods(deps) };
}

type MemberHandler<Request, Response> = (
  request: Request,
  context: CallContext,
  deps: AllocationDeps,
) => Promise<Response>;

function answering<Request, Response>(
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
