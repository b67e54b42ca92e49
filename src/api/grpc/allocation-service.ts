/**
 * Maps each method of AllocationAdmin, the gRPC service with which operators manage shard
 * placement, data nodes and settings, to its handler. Every member accepts all calls, and forwards
 * those in `leaderHandlers` to the leader.
 */
import type { UntypedServiceImplementation } from "@grpc/grpc-js";

import type { MethodWith } from "../../net/protocol/methods.js";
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
import { removeNode } from "./node-removal.js";
import {
  type Answer,
  type CallContext,
  type Gate,
  type Handler,
  type Methods,
  unaryMethods,
} from "./call.js";
import { type AtLeader, type LeaderContext, memberMethods } from "./leader-calls.js";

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

type LeaderHandler = (request: never, at: AtLeader, deps: AllocationDeps) => unknown;
type RunsOnLeader = MethodWith<{ runsOn: "leader" }>;

const leaderHandlers: Readonly<Record<RunsOnLeader, LeaderHandler>> = {
  SetNodeIntent: setNodeIntent,
  ListNodeIntents: listNodeIntents,
  SafeToRestart: safeToRestart,
  ExplainShard: explainShard,
  ListDataNodes: listDataNodes,
  ListRecoveries: listRecoveries,
  ListShardFigures: listShardFigures,
  PlanAllocation: planAllocation,
  Reroute: reroute,
  RemoveNode: removeNode,
  AdoptIndex: adoptIndex,
  DiscardIndex: discardIndex,
  ApplyPlan: applyPlan,
};

function leaderMethods(deps: AllocationDeps): Methods {
  const all = Object.entries(leaderHandlers) as [RunsOnLeader, LeaderHandler][];
  const bound = all.map(([method, handle]) => {
    const run: Handler<never, unknown> = async (request, context) => {
      const serve = async (leader: LeaderContext): Promise<unknown> =>
        await handle(request, { context, leader }, deps);
      return { message: await deps.leaderCalls.run({ method, request, context, serve }) };
    };
    return [method, run] as const;
  });
  return Object.fromEntries(bound);
}
