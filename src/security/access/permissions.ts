/**
 * The permission that each gRPC method requires. Methods without an entry are denied to everyone.
 * HTTP routes define their permissions in `api/http/`.
 */
import type { Permission } from "./callers.js";

export const grpcPermissions: ReadonlyMap<string, Permission> = new Map([
  ...methodsOf("grpc.health.v1.Health", { open: "Check List Watch" }),
  ...methodsOf("grpc.reflection.v1.ServerReflection", { read: "ServerReflectionInfo" }),
  ...methodsOf("grpc.reflection.v1alpha.ServerReflection", { read: "ServerReflectionInfo" }),
  ...methodsOf("quidditch.master.MasterService", {
    read: "GetClusterState GetIndexMetadata WatchClusterState",
    index: "CreateIndex DeleteIndex UpdateIndexSettings",
    node: "RegisterNode UnregisterNode NodeHeartbeat ReportShardStarted ReportShardFailed",
    operate: "AllocateShard RebalanceShards",
  }),
  ...methodsOf("quidditch.master.AllocationAdmin", {
    read: `ListNodeIntents WatchDrain SafeToRestart ExplainShard PlanAllocation ListMoves
      GetClusterSettings ListDataNodes ListIndices ListRecoveries
      ListShardFigures ListSettingsHistory ListDeletedIndices`,
    index: "OpenIndex CloseIndex",
    operate: `SetNodeIntent ClearNodeIntent Reroute RetryFailed ApplyPlan UpdateClusterSettings
      RemoveNode AdoptIndex DiscardIndex SetExpiringSettings RevertSettings UndeleteIndex
      PurgeIndex`,
  }),
  ...methodsOf("quidditch.master.AdminService", {
    read: "ListMembers ListFindings GetUpgrade",
    operate: "TransferLeadership",
    administer: `AddMember PromoteMember RemoveMember ReplaceMember UpdateMember FinishUpgrade
      MoveCluster RewriteLog CreateToken ListTokens RevokeToken ReadBackup
      ReportBackup SetLogLevel`,
  }),
]);

function methodsOf(
  service: string,
  methods: Partial<Record<Permission, string>>,
): (readonly [string, Permission])[] {
  return Object.entries(methods).flatMap(([permission, names]) =>
    names.split(/\s+/).map((name) => [`/${service}/${name}`, permission as Permission] as const),
  );
}
