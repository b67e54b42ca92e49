/** The table of methods keeps the behaviour of release 0.5 for each method of that release. */
import { describe, expect, it } from "vitest";

import { auditRule } from "../../../../src/master/api/audited-requests.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import {
  type MethodFacts,
  methodFacts,
  type MethodName,
} from "../../../../src/common/net/protocol/methods.js";

const released = {
  permissions: {
    read: `GetClusterState GetIndexMetadata WatchClusterState ListNodeIntents WatchDrain
    SafeToRestart ExplainShard PlanAllocation ListMoves GetClusterSettings ListDataNodes
    ListIndices ListRecoveries ListShardFigures ListSettingsHistory ListDeletedIndices
    ListMembers ListFindings ListEvents GetUpgrade`,
    index: `CreateIndex DeleteIndex UpdateIndexSettings OpenIndex CloseIndex`,
    node: `RegisterNode UnregisterNode NodeHeartbeat ReportShardStarted ReportShardFailed`,
    operate: `AllocateShard RebalanceShards SetNodeIntent ClearNodeIntent Reroute RetryFailed
    ApplyPlan UpdateClusterSettings RemoveNode AdoptIndex DiscardIndex SetExpiringSettings
    RevertSettings UndeleteIndex PurgeIndex TransferLeadership`,
    administer: `AddMember PromoteMember RemoveMember ReplaceMember UpdateMember FinishUpgrade
    MoveCluster RewriteLog CreateToken ListTokens RevokeToken ReadBackup ReportBackup
    SetLogLevel CreateLimitedToken UpdateToken`,
  },
  onLeader: `SetNodeIntent ListNodeIntents SafeToRestart ExplainShard ListDataNodes ListRecoveries
    ListShardFigures PlanAllocation Reroute RemoveNode AdoptIndex DiscardIndex ApplyPlan`,
  repeatedByMasters: `GetClusterState GetIndexMetadata RegisterNode NodeHeartbeat ReportShardStarted
    ReportShardFailed SetNodeIntent ListNodeIntents SafeToRestart ExplainShard ListDataNodes
    ListRecoveries ListShardFigures`,
  repeatedByClient: `ListFindings ListMembers GetUpgrade ListTokens MoveCluster ListNodeIntents SafeToRestart
    ExplainShard PlanAllocation ListMoves ListRecoveries GetClusterSettings
    ListSettingsHistory ListDeletedIndices ListDataNodes ListIndices GetClusterState
    GetIndexMetadata ListEvents`,
  changesOfClient: `AddMember PromoteMember RemoveMember ReplaceMember UpdateMember TransferLeadership
    FinishUpgrade RewriteLog CreateToken RevokeToken SetLogLevel SetNodeIntent
    ClearNodeIntent RemoveNode Reroute RetryFailed ApplyPlan UpdateClusterSettings
    SetExpiringSettings RevertSettings UndeleteIndex PurgeIndex CreateIndex OpenIndex
    CloseIndex DeleteIndex UpdateIndexSettings RegisterNode AdoptIndex DiscardIndex
    CreateLimitedToken UpdateToken`,
  local: `UpdateIndexSettings DeleteIndex OpenIndex CloseIndex UpdateClusterSettings AdoptIndex
    DiscardIndex UndeleteIndex Reroute RetryFailed ExplainShard ListDataNodes
    ListShardFigures ListRecoveries ListNodeIntents`,
};

function namesIn(list: string): string[] {
  return list.split(/\s+/).sort();
}

const releasedNames = new Set(Object.values(released.permissions).flatMap(namesIn));

function namesWith(holds: (facts: MethodFacts) => boolean): string[] {
  const all = Object.entries(methodFacts);
  return all
    .flatMap(([name, facts]) => (releasedNames.has(name) && holds(facts) ? [name] : []))
    .sort();
}

describe("gRPC method definitions", () => {
  it("exist for exactly the methods of the master's services", () => {
    const services = [
      wire.MasterService,
      wire.AllocationAdmin,
      wire.AdminService,
      wire.SnapshotAdmin,
      wire.LifecycleAdmin,
    ];
    const names = services.flatMap(({ service }) => Object.keys(service));
    expect(Object.keys(methodFacts).sort()).toEqual(names.sort());
  });

  it.each(Object.entries(released.permissions))(
    "still require the '%s' permission where release 0.5 did",
    (needed, list) => {
      expect(namesWith(({ permission }) => permission === needed)).toEqual(namesIn(list));
    },
  );

  it("keep the leader-only and in-process flags of release 0.5", () => {
    expect(namesWith(({ runsOn }) => runsOn === "leader")).toEqual(namesIn(released.onLeader));
    expect(namesWith(({ isLocal }) => isLocal === true)).toEqual(namesIn(released.local));
  });

  it("keep the master retry policy of release 0.5", () => {
    const repeated = namesWith(({ retry }) => retry === "always" || retry === "by-master");
    expect(repeated).toEqual(namesIn(released.repeatedByMasters));
  });

  it("keep the client retry policy of release 0.5, except for allocation planning", () => {
    const repeated = namesWith(({ retry }) => retry === "always" || retry === "by-client");
    expect([...repeated, "PlanAllocation"].sort()).toEqual(namesIn(released.repeatedByClient));
    expect(namesIn(released.changesOfClient).filter((name) => repeated.includes(name))).toEqual([]);
  });

  it.each(Object.entries(released.permissions))(
    "keep the audit policy of release 0.5 for the '%s' permission",
    (needed, list) => {
      for (const name of namesIn(list)) {
        const isRecorded = needed !== "read" && !/^(?:List|Get)/.test(name);
        const lines = needed !== "node" || name.endsWith("egisterNode") ? "all" : "denied";
        expect(auditRule(name as MethodName), name).toEqual(
          isRecorded ? { lines, isRefusable: needed !== "node" } : undefined,
        );
      }
    },
  );
});
