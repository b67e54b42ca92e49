/** The facts and types of each method of the masters' three gRPC services. */
import type { AdminServiceHandlers } from "../../generated/quidditch/master/AdminService.js";
import type { AllocationAdminHandlers } from "../../generated/quidditch/master/AllocationAdmin.js";
import type { MasterServiceHandlers } from "../../generated/quidditch/master/MasterService.js";
import { wire } from "./load.js";

type Definitions = typeof wire.MasterService.service &
  typeof wire.AllocationAdmin.service &
  typeof wire.AdminService.service;

/** Paths, encoders and decoders. A master serves all three services on one port. */
export const methodDefinitions: Definitions = {
  ...wire.MasterService.service,
  ...wire.AllocationAdmin.service,
  ...wire.AdminService.service,
};

export type MethodName = keyof {
  [
    Name in keyof Definitions as string extends Name ? never : number extends Name ? never : Name
  ]: 0;
};

type GrpcHandlers = MasterServiceHandlers & AllocationAdminHandlers & AdminServiceHandlers;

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

const table = {
  // MasterService
  GetClusterState: {
    permission: "read",
    runsOn: "member",
    retry: "always",
    audit: "none",
    isShared: true,
    hasNameList: true,
  },
  WatchClusterState: {
    permission: "read",
    runsOn: "receiver",
    retry: "never",
    audit: "none",
    isUncharted: true,
  },
  CreateIndex: { permission: "index", runsOn: "member", retry: "never", audit: "required" },
  DeleteIndex: {
    permission: "index",
    runsOn: "member",
    retry: "never",
    audit: "required",
    isLocal: true,
  },
  UpdateIndexSettings: {
    permission: "index",
    runsOn: "member",
    retry: "never",
    audit: "required",
    isLocal: true,
  },
  GetIndexMetadata: {
    permission: "read",
    runsOn: "member",
    retry: "always",
    audit: "none",
    isShared: true,
  },
  AllocateShard: { permission: "operate", runsOn: "member", retry: "never", audit: "required" },
  RebalanceShards: {
    permission: "operate",
    runsOn: "member",
    retry: "never",
    audit: "required",
    hasNameList: true,
  },
  RegisterNode: { permission: "node", runsOn: "member", retry: "by-master", audit: "all" },
  UnregisterNode: { permission: "node", runsOn: "member", retry: "never", audit: "all" },
  NodeHeartbeat: {
    permission: "node",
    runsOn: "member",
    retry: "by-master",
    audit: "denied",
    isUncharted: true,
  },
  ReportShardStarted: { permission: "node", runsOn: "member", retry: "by-master", audit: "denied" },
  ReportShardFailed: { permission: "node", runsOn: "member", retry: "by-master", audit: "denied" },
  GetAccess: { permission: "node", runsOn: "receiver", retry: "by-client", audit: "denied" },
  // AllocationAdmin
  SetNodeIntent: { permission: "operate", runsOn: "leader", retry: "by-master", audit: "required" },
  ClearNodeIntent: { permission: "operate", runsOn: "member", retry: "never", audit: "required" },
  ListNodeIntents: {
    permission: "read",
    runsOn: "leader",
    retry: "always",
    audit: "none",
    isLocal: true,
  },
  WatchDrain: {
    permission: "read",
    runsOn: "receiver",
    retry: "never",
    audit: "none",
    isUncharted: true,
  },
  SafeToRestart: { permission: "read", runsOn: "leader", retry: "always", audit: "none" },
  Reroute: {
    permission: "operate",
    runsOn: "leader",
    retry: "never",
    audit: "required",
    isLocal: true,
  },
  RetryFailed: {
    permission: "operate",
    runsOn: "member",
    retry: "never",
    audit: "required",
    isLocal: true,
  },
  ExplainShard: {
    permission: "read",
    runsOn: "leader",
    retry: "always",
    audit: "none",
    isLocal: true,
  },
  // Changes nothing, but a plan that crashes one leader must not crash the next.
  PlanAllocation: { permission: "read", runsOn: "leader", retry: "never", audit: "none" },
  ApplyPlan: { permission: "operate", runsOn: "leader", retry: "never", audit: "required" },
  ListMoves: { permission: "read", runsOn: "member", retry: "by-client", audit: "none" },
  GetClusterSettings: { permission: "read", runsOn: "member", retry: "by-client", audit: "none" },
  UpdateClusterSettings: {
    permission: "operate",
    runsOn: "member",
    retry: "never",
    audit: "required",
    isLocal: true,
  },
  SetExpiringSettings: {
    permission: "operate",
    runsOn: "member",
    retry: "never",
    audit: "required",
  },
  ListSettingsHistory: { permission: "read", runsOn: "member", retry: "by-client", audit: "none" },
  RevertSettings: { permission: "operate", runsOn: "member", retry: "never", audit: "required" },
  OpenIndex: {
    permission: "index",
    runsOn: "member",
    retry: "never",
    audit: "required",
    isLocal: true,
  },
  CloseIndex: {
    permission: "index",
    runsOn: "member",
    retry: "never",
    audit: "required",
    isLocal: true,
  },
  ListDataNodes: {
    permission: "read",
    runsOn: "leader",
    retry: "always",
    audit: "none",
    isLocal: true,
  },
  ListIndices: { permission: "read", runsOn: "member", retry: "by-client", audit: "none" },
  ListShardFigures: {
    permission: "read",
    runsOn: "leader",
    retry: "by-master",
    audit: "none",
    isLocal: true,
  },
  RemoveNode: { permission: "operate", runsOn: "leader", retry: "never", audit: "required" },
  ListRecoveries: {
    permission: "read",
    runsOn: "leader",
    retry: "always",
    audit: "none",
    isLocal: true,
  },
  AdoptIndex: {
    permission: "operate",
    runsOn: "leader",
    retry: "never",
    audit: "required",
    isLocal: true,
  },
  DiscardIndex: {
    permission: "operate",
    runsOn: "leader",
    retry: "never",
    audit: "required",
    isLocal: true,
  },
  ListDeletedIndices: { permission: "read", runsOn: "member", retry: "by-client", audit: "none" },
  UndeleteIndex: {
    permission: "operate",
    runsOn: "member",
    retry: "never",
    audit: "required",
    isLocal: true,
  },
  PurgeIndex: { permission: "operate", runsOn: "member", retry: "never", audit: "required" },
  // AdminService
  ListMembers: { permission: "read", runsOn: "receiver", retry: "by-client", audit: "none" },
  AddMember: { permission: "administer", runsOn: "receiver", retry: "never", audit: "required" },
  PromoteMember: {
    permission: "administer",
    runsOn: "receiver",
    retry: "never",
    audit: "required",
  },
  RemoveMember: { permission: "administer", runsOn: "receiver", retry: "never", audit: "required" },
  ReplaceMember: {
    permission: "administer",
    runsOn: "receiver",
    retry: "never",
    audit: "required",
  },
  UpdateMember: { permission: "administer", runsOn: "receiver", retry: "never", audit: "required" },
  TransferLeadership: {
    permission: "operate",
    runsOn: "receiver",
    retry: "never",
    audit: "required",
  },
  GetUpgrade: { permission: "read", runsOn: "receiver", retry: "by-client", audit: "none" },
  FinishUpgrade: {
    permission: "administer",
    runsOn: "receiver",
    retry: "never",
    audit: "required",
  },
  MoveCluster: {
    permission: "administer",
    runsOn: "receiver",
    retry: "by-client",
    audit: "required",
    isPolled: true,
  },
  RewriteLog: { permission: "administer", runsOn: "receiver", retry: "never", audit: "required" },
  CreateToken: { permission: "administer", runsOn: "receiver", retry: "never", audit: "required" },
  ListTokens: { permission: "administer", runsOn: "receiver", retry: "by-client", audit: "none" },
  RevokeToken: { permission: "administer", runsOn: "receiver", retry: "never", audit: "required" },
  ReadBackup: { permission: "administer", runsOn: "receiver", retry: "never", audit: "required" },
  ReportBackup: { permission: "administer", runsOn: "receiver", retry: "never", audit: "required" },
  ListFindings: { permission: "read", runsOn: "receiver", retry: "by-client", audit: "none" },
  ListEvents: {
    permission: "read",
    runsOn: "receiver",
    retry: "by-client",
    audit: "none",
    isUncharted: true,
  },
  SetLogLevel: { permission: "administer", runsOn: "receiver", retry: "never", audit: "required" },
} as const;

/** A method without an entry does not compile. */
export const methodFacts: Readonly<Record<MethodName, MethodFacts>> = table;

/** The methods that have these facts, such as `MethodWith<{ runsOn: "leader" }>`. */
export type MethodWith<Facts extends Partial<MethodFacts>> = {
  [Name in MethodName]: (typeof table)[Name] extends Facts ? Name : never;
}[MethodName];

export const methodNames = Object.keys(table) as readonly MethodName[];

export function isMethodName(name: string): name is MethodName {
  return Object.hasOwn(methodFacts, name);
}
