/**
 * The facts and types of each method of the masters' gRPC services.
 *
 * The server, the REST routes, the audit log and the CLI read this table. Handlers take their types
 * from it (api/operations/handlers.ts).
 */
import type { AdminServiceHandlers } from "../../generated/quidditch/master/AdminService.js";
import type { AllocationAdminHandlers } from "../../generated/quidditch/master/AllocationAdmin.js";
import type { LifecycleAdminHandlers } from "../../generated/quidditch/master/LifecycleAdmin.js";
import type { MasterServiceHandlers } from "../../generated/quidditch/master/MasterService.js";
import type { SnapshotAdminHandlers } from "../../generated/quidditch/master/SnapshotAdmin.js";
import { wire } from "./load.js";

type Definitions = typeof wire.MasterService.service &
  typeof wire.AllocationAdmin.service &
  typeof wire.SnapshotAdmin.service &
  typeof wire.LifecycleAdmin.service &
  typeof wire.AdminService.service;

/** Paths, encoders and decoders. A master serves all services on one port. */
export const methodDefinitions: Definitions = {
  ...wire.MasterService.service,
  ...wire.AllocationAdmin.service,
  ...wire.SnapshotAdmin.service,
  ...wire.LifecycleAdmin.service,
  ...wire.AdminService.service,
};

export type MethodName = keyof {
  [
    Name in keyof Definitions as string extends Name ? never : number extends Name ? never : Name
  ]: 0;
};

type GrpcHandlers = MasterServiceHandlers &
  AllocationAdminHandlers &
  SnapshotAdminHandlers &
  LifecycleAdminHandlers &
  AdminServiceHandlers;

/** The methods that respond with a stream. Their handlers in grpc-js take no callback. */
export type StreamMethod = {
  [M in MethodName]: Parameters<GrpcHandlers[M]>["length"] extends 1 ? M : never;
}[MethodName];
export type UnaryMethod = Exclude<MethodName, StreamMethod>;

// The sender of a message may omit fields. The receiver gets them with their default values.
export type RequestOf<M extends MethodName> = Parameters<Definitions[M]["requestSerialize"]>[0];
export type ResponseOf<M extends MethodName> = ReturnType<Definitions[M]["responseDeserialize"]>;
export type HandlerRequest<M extends MethodName> = ReturnType<Definitions[M]["requestDeserialize"]>;
export type HandlerResponse<M extends MethodName> = Parameters<
  Definitions[M]["responseSerialize"]
>[0];

export interface MethodFacts {
  readonly permission: "read" | "index" | "node" | "operate" | "administer";
  /**
   * - `receiver`: the handler runs on the master that receives the call.
   * - `member`: the same, but a master that cannot write forwards the call to the leader.
   * - `leader`: every other master forwards the call.
   */
  readonly runsOn: "receiver" | "member" | "leader";
  /**
   * The senders that repeat a call whose outcome is unknown: `quidditch-admin` (the client), the
   * master that forwards it, both, or neither. Both repeat a call that certainly had no effect.
   */
  readonly retry: "always" | "by-client" | "by-master" | "never";
  /**
   * Calls that the audit log records. With `required`, it records all, and the setting
   * `audit.required` rejects them while the log cannot be written.
   */
  readonly audit: "none" | "denied" | "all" | "required";
  /** Set if HTTP routes may call the handler: it returns a message with all fields, or its bytes. */
  readonly isLocal?: true;
  /** Set if clients repeat the call to see its progress. The audit log omits the repeats. */
  readonly isPolled?: true;
  /** Set if concurrent identical calls share one response, because every search causes one. */
  readonly isShared?: true;
  /** Set if the decoder stops early in a long list of names, which the handler then rejects. */
  readonly hasNameList?: true;
  /** Set if the dashboard omits the calls from its chart of latencies. */
  readonly isUncharted?: true;
}

/**
 * By default, no sender repeats a call, and all calls need an audit line unless they only read.
 * Most reads are safe to repeat, so their rows must state `retry`.
 */
type Row = Pick<MethodFacts, "permission" | "runsOn"> &
  Partial<MethodFacts> &
  (
    { readonly permission: Exclude<MethodFacts["permission"], "read"> } | Pick<MethodFacts, "retry">
  );

function withDefaults(row: Row): MethodFacts {
  return { retry: "never", audit: row.permission === "read" ? "none" : "required", ...row };
}

const table = {
  // MasterService
  GetClusterState: {
    permission: "read",
    runsOn: "member",
    retry: "always",
    isShared: true,
    hasNameList: true,
  },
  WatchClusterState: { permission: "read", runsOn: "receiver", retry: "never", isUncharted: true },
  CreateIndex: { permission: "index", runsOn: "member" },
  DeleteIndex: { permission: "index", runsOn: "member", isLocal: true },
  UpdateIndexSettings: { permission: "index", runsOn: "member", isLocal: true },
  GetIndexMetadata: { permission: "read", runsOn: "member", retry: "always", isShared: true },
  AllocateShard: { permission: "operate", runsOn: "member" },
  RebalanceShards: { permission: "operate", runsOn: "member", hasNameList: true },
  RegisterNode: { permission: "node", runsOn: "member", retry: "by-master", audit: "all" },
  UnregisterNode: { permission: "node", runsOn: "member", audit: "all" },
  NodeHeartbeat: {
    permission: "node",
    runsOn: "member",
    retry: "by-master",
    audit: "denied",
    isUncharted: true,
  },
  ReportShardStarted: { permission: "node", runsOn: "member", retry: "by-master", audit: "denied" },
  ReportShardFailed: { permission: "node", runsOn: "member", retry: "by-master", audit: "denied" },
  AddGuessedFields: { permission: "node", runsOn: "member", retry: "by-master", audit: "denied" },
  GetAccess: { permission: "node", runsOn: "receiver", retry: "by-client", audit: "denied" },
  // AllocationAdmin
  SetNodeIntent: { permission: "operate", runsOn: "leader", retry: "by-master" },
  ClearNodeIntent: { permission: "operate", runsOn: "member" },
  ListNodeIntents: { permission: "read", runsOn: "leader", retry: "always", isLocal: true },
  WatchDrain: { permission: "read", runsOn: "receiver", retry: "never", isUncharted: true },
  SafeToRestart: { permission: "read", runsOn: "leader", retry: "always" },
  Reroute: { permission: "operate", runsOn: "leader", isLocal: true },
  RetryFailed: { permission: "operate", runsOn: "member", isLocal: true },
  ExplainShard: { permission: "read", runsOn: "leader", retry: "always", isLocal: true },
  // Changes nothing, but a plan that crashes one leader must not crash the next.
  PlanAllocation: { permission: "read", runsOn: "leader", retry: "never" },
  ApplyPlan: { permission: "operate", runsOn: "leader" },
  ListMoves: { permission: "read", runsOn: "member", retry: "by-client" },
  GetClusterSettings: { permission: "read", runsOn: "member", retry: "by-client" },
  UpdateClusterSettings: { permission: "operate", runsOn: "member", isLocal: true },
  SetExpiringSettings: { permission: "operate", runsOn: "member" },
  ListSettingsHistory: { permission: "read", runsOn: "member", retry: "by-client" },
  RevertSettings: { permission: "operate", runsOn: "member" },
  OpenIndex: { permission: "index", runsOn: "member", isLocal: true },
  CloseIndex: { permission: "index", runsOn: "member", isLocal: true },
  ListDataNodes: { permission: "read", runsOn: "leader", retry: "always", isLocal: true },
  ListIndices: { permission: "read", runsOn: "member", retry: "by-client" },
  ListShardFigures: {
    permission: "read",
    runsOn: "leader",
    retry: "by-master",
    isLocal: true,
    hasNameList: true,
  },
  RemoveNode: { permission: "operate", runsOn: "leader" },
  ListRecoveries: { permission: "read", runsOn: "leader", retry: "always", isLocal: true },
  AdoptIndex: { permission: "operate", runsOn: "leader", isLocal: true },
  AdoptAllIndices: { permission: "administer", runsOn: "leader", isLocal: true },
  DiscardIndex: { permission: "operate", runsOn: "leader", isLocal: true },
  ListDeletedIndices: { permission: "read", runsOn: "member", retry: "by-client" },
  UndeleteIndex: { permission: "operate", runsOn: "member", isLocal: true },
  PurgeIndex: { permission: "operate", runsOn: "member" },
  // SnapshotAdmin
  PutRepository: { permission: "administer", runsOn: "leader", retry: "by-master", isLocal: true },
  ListRepositories: { permission: "read", runsOn: "member", retry: "always", isLocal: true },
  DeleteRepository: { permission: "administer", runsOn: "leader", isLocal: true },
  VerifyRepository: { permission: "administer", runsOn: "leader", retry: "always", isLocal: true },
  CleanUpRepository: { permission: "administer", runsOn: "leader", isLocal: true },
  CreateSnapshot: { permission: "operate", runsOn: "leader", isLocal: true },
  ListSnapshots: {
    permission: "read",
    runsOn: "leader",
    retry: "always",
    isLocal: true,
    isUncharted: true,
  },
  DeleteSnapshots: { permission: "administer", runsOn: "leader", isLocal: true },
  RestoreSnapshot: { permission: "operate", runsOn: "leader", isLocal: true },
  GetRestore: {
    permission: "read",
    runsOn: "leader",
    retry: "always",
    isLocal: true,
    isUncharted: true,
  },
  TestSnapshot: { permission: "operate", runsOn: "leader", retry: "always", isLocal: true },
  GetSnapshotTest: {
    permission: "read",
    runsOn: "leader",
    retry: "always",
    isLocal: true,
    isUncharted: true,
  },
  PutSnapshotPolicy: { permission: "administer", runsOn: "leader", isLocal: true },
  ListSnapshotPolicies: { permission: "read", runsOn: "leader", retry: "always", isLocal: true },
  EnableSnapshotPolicy: {
    permission: "administer",
    runsOn: "leader",
    retry: "always",
    isLocal: true,
  },
  DeleteSnapshotPolicy: { permission: "administer", runsOn: "leader", isLocal: true },
  // LifecycleAdmin
  CreateDataStream: { permission: "index", runsOn: "member", isLocal: true },
  ListDataStreams: { permission: "read", runsOn: "leader", retry: "always", isLocal: true },
  RollOverDataStream: { permission: "index", runsOn: "member" },
  DeleteDataStreams: { permission: "index", runsOn: "member", isLocal: true },
  PutLifecyclePolicy: { permission: "operate", runsOn: "leader", isLocal: true },
  ListLifecyclePolicies: { permission: "read", runsOn: "member", retry: "always", isLocal: true },
  DeleteLifecyclePolicy: { permission: "operate", runsOn: "member", isLocal: true },
  UpdateIndexLifecycle: { permission: "operate", runsOn: "leader", isLocal: true },
  ExplainLifecycle: { permission: "read", runsOn: "leader", retry: "always", isLocal: true },
  // AdminService
  ListMembers: { permission: "read", runsOn: "receiver", retry: "by-client" },
  AddMember: { permission: "administer", runsOn: "receiver" },
  PromoteMember: { permission: "administer", runsOn: "receiver" },
  RemoveMember: { permission: "administer", runsOn: "receiver" },
  ReplaceMember: { permission: "administer", runsOn: "receiver" },
  UpdateMember: { permission: "administer", runsOn: "receiver" },
  TransferLeadership: { permission: "operate", runsOn: "receiver" },
  GetUpgrade: { permission: "read", runsOn: "receiver", retry: "by-client" },
  FinishUpgrade: { permission: "administer", runsOn: "receiver" },
  MoveCluster: { permission: "administer", runsOn: "receiver", retry: "by-client", isPolled: true },
  RewriteLog: { permission: "administer", runsOn: "receiver" },
  CreateToken: { permission: "administer", runsOn: "receiver" },
  CreateLimitedToken: { permission: "administer", runsOn: "receiver" },
  UpdateToken: { permission: "administer", runsOn: "receiver" },
  ListTokens: { permission: "administer", runsOn: "receiver", retry: "by-client", audit: "none" },
  RevokeToken: { permission: "administer", runsOn: "receiver" },
  ReadBackup: { permission: "administer", runsOn: "receiver" },
  ReportBackup: { permission: "administer", runsOn: "receiver" },
  ListFindings: { permission: "read", runsOn: "receiver", retry: "by-client" },
  ListEvents: { permission: "read", runsOn: "receiver", retry: "by-client", isUncharted: true },
  SetLogLevel: { permission: "administer", runsOn: "receiver" },
} as const;

export const methodNames = Object.keys(table) as readonly MethodName[];

/** A method without a row does not compile. */
export const methodFacts = Object.fromEntries(
  methodNames.map((name) => [name, withDefaults(table[name])]),
) as Readonly<Record<MethodName, MethodFacts>>;

/** The methods whose rows state these facts, such as `MethodWith<{ runsOn: "leader" }>`. */
export type MethodWith<Facts extends Partial<MethodFacts>> = {
  [Name in MethodName]: (typeof table)[Name] extends Facts ? Name : never;
}[MethodName];

export function isMethodName(name: string): name is MethodName {
  return Object.hasOwn(methodFacts, name);
}
