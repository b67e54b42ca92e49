/** A real gRPC server over a fake control plane, and a real client of it, on loopback. */
import { type ClientReadableStream, credentials, Metadata, type ServiceError } from "@grpc/grpc-js";

import type { Audit } from "../../../src/security/audit/audit-log.js";
import type { Clock } from "../../../src/base/clock.js";
import type { Finding } from "../../../src/base/finding.js";
import type { LogFields, Logger } from "../../../src/base/log.js";
import type {
  BackupAdmin,
  SelfCheckStats,
  LogAdmin,
  MoveAdmin,
  MemberAdmin,
  UpgradeAdmin,
} from "../../../src/cluster/member.js";
import type {
  ReportedStats,
  ReportedShardStats,
} from "../../../src/placement/view/leader-stats.js";
import { Admission } from "../../../src/api/admission.js";
import type { LogLevels, RaftStatus } from "../../../src/api/deps.js";
import type { NodeAddress } from "../../../src/data-nodes/controller.js";
import { systemClock } from "../../../src/host/system-clock.js";
import { GrpcMemberLink } from "../../../src/api/grpc/grpc-member-link.js";
import type { MemberLink } from "../../../src/api/findings/member-link.js";
import type { WithFindings } from "../../../src/api/findings/monitor.js";
import { withFindings } from "../../../src/api/operations/with-findings.js";
import type { AllocationDeps } from "../../../src/api/operations/allocation-deps.js";
import { withLeaderLink } from "../../../src/api/grpc/leader-link.js";
import { createGrpcServer, type GrpcApiServer } from "../../../src/api/grpc/server.js";
import { createMetrics } from "../../../src/api/metrics.js";
import { Reader } from "../../../src/api/read-policy.js";
import { requestIdMaker } from "../../../src/api/request-origin.js";
import type { ClusterStateChange__Output } from "../../../src/generated/quidditch/master/ClusterStateChange.js";
import type { ClusterStateEvent__Output } from "../../../src/generated/quidditch/master/ClusterStateEvent.js";
import type { WatchClusterStateRequest } from "../../../src/generated/quidditch/master/WatchClusterStateRequest.js";
import { descriptorSetFile, messages, wire } from "../../../src/net/protocol/load.js";
import type { ConnectionSecurity } from "../../../src/net/protocol/security.js";
import { mustMakeLine } from "../log-lines.js";
import { FakeControlPlane } from "../fake-control-plane.js";
import { FakeLeaderQueries } from "./fake-leader-queries.js";
import { inlineWhatIf } from "./inline-what-if.js";
import { VirtualClock } from "../virtual-clock.js";

export interface Outcome<T> {
  readonly response: T | undefined;
  readonly error: ServiceError | undefined;
  readonly trailer: Metadata;
}

/** Records the server's calls to the controller. */
export class FakeNodeReports {
  readonly heartbeats: { readonly nodeId: string; readonly stats: ReportedStats }[] = [];
  readonly asked: { readonly nodeId: string; readonly address: NodeAddress }[] = [];
  readonly lastSeen: Map<string, number> = new Map<string, number>();
  allow: boolean = true;
  /** Nodes that respond to a probe. */
  readonly alive: Set<string> = new Set<string>();
  figures: readonly ReportedShardStats[] = [
    { indexName: "logs", shard: 0, docsCount: 5, sizeBytes: 700 },
    { indexName: "logs", shard: 1, docsCount: 7, sizeBytes: 300 },
  ];

  shardStats(): Iterable<readonly ReportedShardStats[]> {
    return [this.figures];
  }

  heartbeat(nodeId: string, stats: ReportedStats): void {
    this.heartbeats.push({ nodeId, stats });
  }

  lastSeenMs(nodeId: string): number | undefined {
    return this.lastSeen.get(nodeId);
  }

  responds(nodeId: string): Promise<boolean> {
    return Promise.resolve(this.alive.has(nodeId));
  }

  mayRegister(nodeId: string, address: NodeAddress): Promise<boolean> {
    this.asked.push({ nodeId, address });
    return Promise.resolve(this.allow);
  }
}

export class FakeLog implements Logger {
  readonly lines: { readonly level: string; readonly fields: LogFields }[] = [];

  error(fields: LogFields, text: string): void {
    this.#note("error", fields, text);
  }

  warn(fields: LogFields, text: string): void {
    this.#note("warn", fields, text);
  }

  info(fields: LogFields, text: string): void {
    this.#note("info", fields, text);
  }

  debug(fields: LogFields, text: string): void {
    this.#note("debug", fields, text);
  }

  child(): Logger {
    return this;
  }

  #note(level: string, fields: LogFields, text: string): void {
    mustMakeLine(fields, text);
    this.lines.push({ level, fields });
  }
}

/** Creates the dependencies of a server for a test to inspect, without the server. */
export function testDeps(
  controlPlane: FakeControlPlane,
  clock: Clock,
  security?: ConnectionSecurity,
): Omit<AllocationDeps, "findings"> &
  WithFindings & {
    readonly admission: Admission;
    readonly nodeReports: FakeNodeReports;
    readonly leaderQueries: FakeLeaderQueries;
    readonly log: FakeLog;
  } {
  const metrics = createMetrics();
  let ids = 0;
  const status = (): RaftStatus => ({
    isLeader: controlPlane.leaderView.isSelf,
    term: controlPlane.leaderView.epoch,
    commitIndex: 12,
    appliedIndex: 11,
    votersCount: 3,
    stateHash: "hash-of-state",
    wal: {
      batchesCount: 3,
      writtenBytes: 4096,
      queuedCount: 0,
      lastSyncMs: 1,
      maxSyncMs: 2,
    },
    droppedMessages: 0,
    isSuspect: false,
    waitsBecause: undefined,
    selfCheck: {
      diskFreeBytes: 5000,
      diskLow: false,
      diskCritical: false,
      fallsBehind: false,
      droppedAppendsCount: 4,
      differingMembersCount: 1,
      lags: [{ memberId: 7, entriesCount: 12, seconds: 3 }],
    },
  });
  const deps = {
    admission: new Admission({ plainRoles: ["admin"] }),
    self: {
      nodeId: "master-1",
      version: "1.2.3",
      dataDirectory: undefined,
      grpcAddress: "10.0.0.9:9300",
      httpAddress: "10.0.0.9:9400",
    },
    controlPlane,
    clock,
    metrics,
    nodeReports: new FakeNodeReports(),
    leaderQueries: new FakeLeaderQueries(controlPlane),
    whatIf: inlineWhatIf,
    log: new FakeLog(),
    newRequestId: requestIdMaker("master-1", 0),
    newId: () => {
      ids += 1;
      return `allocation-${String(ids)}`;
    },
    memberStatus: status,
    raftStatus: status,
    reader: new Reader({ controlPlane, clock }, () => {
      metrics.staleRead();
    }),
  };
  return withFindings(withLeaderLink(deps, security), silentMembers);
}

/** Other masters that run no server. */
export const silentMembers: MemberLink = {
  report: () => Promise.resolve({ findings: [] }),
  clusterFindings: () => Promise.resolve(undefined),
  close: () => undefined,
};

type MethodName =
  | "AllocateShard"
  | "CreateIndex"
  | "DeleteIndex"
  | "GetClusterState"
  | "GetIndexMetadata"
  | "NodeHeartbeat"
  | "RebalanceShards"
  | "RegisterNode"
  | "ReportShardFailed"
  | "ReportShardStarted"
  | "UnregisterNode"
  | "UpdateIndexSettings";

type Definition = typeof wire.MasterService.service;
type RequestOf<M extends MethodName> = Parameters<Definition[M]["requestSerialize"]>[0];
type ResponseOf<M extends MethodName> = ReturnType<Definition[M]["responseDeserialize"]>;

export class GrpcHarness {
  readonly controlPlane: FakeControlPlane;
  readonly clock: VirtualClock = new VirtualClock();
  readonly deps: ReturnType<typeof testDeps>;
  readonly server: GrpcApiServer;
  port = 0;
  #client: InstanceType<typeof wire.MasterService> | undefined;

  constructor(
    options: {
      advertiseHost?: string;
      clock?: Clock;
      memberAdmin?: MemberAdmin | undefined;
      upgradeAdmin?: UpgradeAdmin;
      logAdmin?: LogAdmin | undefined;
      moveAdmin?: MoveAdmin | undefined;
      backups?: BackupAdmin;
      security?: ConnectionSecurity | undefined;
      localSocket?: string;
      admission?: Admission;
      audit?: Audit | undefined;
      /** Self-check results of this member. The default reports a state that differs. */
      selfCheck?: SelfCheckStats;
      logLevels?: LogLevels;
      ownFindings?: () => readonly Finding[];
    } = {},
  ) {
    const { selfCheck, memberAdmin, upgradeAdmin, logAdmin, clock = this.clock } = options;
    this.controlPlane = new FakeControlPlane(clock);
    const deps = testDeps(this.controlPlane, clock, options.security);
    const all = {
      ...deps,
      ...(selfCheck && { memberStatus: () => ({ ...deps.memberStatus(), selfCheck }) }),
      audit: options.audit,
      ...(memberAdmin === undefined ? {} : { memberAdmin }),
      ...(upgradeAdmin === undefined ? {} : { upgradeAdmin }),
      logAdmin,
      ...(options.moveAdmin && { moveAdmin: options.moveAdmin }),
      ...(options.backups === undefined ? {} : { backups: options.backups }),
      ...(options.admission === undefined ? {} : { admission: options.admission }),
      ...(options.logLevels && { logLevels: options.logLevels }),
      ...(options.ownFindings && { ownFindings: options.ownFindings }),
    };
    this.deps = withFindings(all, new GrpcMemberLink(systemClock, options.security));
    const advertiseHost = options.advertiseHost ?? "127.0.0.1";
    this.server = createGrpcServer(
      {
        networkClock: systemClock,
        advertiseHost,
        descriptorSetFile,
        host: "127.0.0.1",
        port: 0,
        security: options.security,
        localSocket: options.localSocket,
      },
      this.deps,
    );
  }

  async start(): Promise<void> {
    this.port = await this.server.bind();
    this.server.setServing(true);
    this.#client = this.newClient();
  }

  async stop(): Promise<void> {
    this.#client?.close();
    await this.server.stop(0);
    this.clock.advanceSync(0);
  }

  get client(): InstanceType<typeof wire.MasterService> {
    if (this.#client === undefined) throw new Error("start the harness first");
    return this.#client;
  }

  newClient(): InstanceType<typeof wire.MasterService> {
    const address = `127.0.0.1:${String(this.port)}`;
    return new wire.MasterService(address, credentials.createInsecure(), {
      "grpc.use_local_subchannel_pool": 1,
      "grpc.max_receive_message_length": 4 * 1024 * 1024,
    });
  }

  /** Calls a unary method; never rejects. */
  call<M extends MethodName>(
    method: M,
    request: RequestOf<M>,
    options: { readonly metadata?: Metadata; readonly deadlineMs?: number } = {},
  ): Promise<Outcome<ResponseOf<M>>> {
    const definition = wire.MasterService.service[method];
    const { deadlineMs } = options;
    const callOptions =
      deadlineMs === undefined ? {} : { deadline: this.clock.wallMs() + deadlineMs };
    return new Promise((resolve) => {
      let failure: ServiceError | undefined;
      let response: ResponseOf<M> | undefined;
      const call = this.client.makeUnaryRequest<RequestOf<M>, ResponseOf<M>>(
        definition.path,
        definition.requestSerialize as (value: RequestOf<M>) => Buffer,
        definition.responseDeserialize as (bytes: Buffer) => ResponseOf<M>,
        request,
        options.metadata ?? new Metadata(),
        callOptions,
        (error, value) => {
          failure = error ?? undefined;
          response = value;
        },
      );
      call.on("status", (status) => {
        setImmediate(() => {
          resolve({ response, error: failure, trailer: status.metadata });
        });
      });
    });
  }

  /** Calls a unary method that must succeed. */
  async ok<M extends MethodName>(method: M, request: RequestOf<M>): Promise<ResponseOf<M>> {
    const { response, error } = await this.call(method, request);
    if (response === undefined) throw error ?? new Error("neither response nor error");
    return response;
  }

  /** Calls a unary method that must fail, and returns its status and message. */
  async refused<M extends MethodName>(
    method: M,
    request: RequestOf<M>,
  ): Promise<{ readonly code: number; readonly text: string; readonly errorCode: unknown }> {
    const { error, trailer } = await this.call(method, request);
    if (error === undefined) throw new Error(`${method} succeeded`);
    const errorCode = trailer.get("quidditch-error-code")[0];
    return { code: error.code, text: error.details, errorCode };
  }

  watch(request: WatchClusterStateRequest): TestWatch {
    return new TestWatch(this.client.WatchClusterState(request));
  }
}

/** An event with its payload decoded. */
export interface SeenEvent {
  readonly version: number;
  readonly type: string;
  readonly last: boolean;
  readonly bytes: number;
  readonly change: ClusterStateChange__Output;
}

/** A watch whose events can be awaited. */
export class TestWatch {
  readonly events: SeenEvent[] = [];
  ended: ServiceError | undefined;
  readonly #stream: ClientReadableStream<ClusterStateEvent__Output>;
  #wake: () => void = () => undefined;

  constructor(stream: ClientReadableStream<ClusterStateEvent__Output>) {
    this.#stream = stream;
    stream.on("data", (event: ClusterStateEvent__Output) => {
      this.events.push({
        version: event.version,
        type: event.type.replace("EVENT_TYPE_", ""),
        last: event.last_of_version ?? false,
        bytes: event.payload.length,
        change: messages.ClusterStateChange.deserialize(event.payload),
      });
      this.#wake();
    });
    stream.on("error", (error: ServiceError) => {
      this.ended = error;
      this.#wake();
    });
  }

  /** Resolves when `enough` holds. */
  async until(enough: (watch: TestWatch) => boolean): Promise<void> {
    while (!enough(this)) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
      });
    }
  }

  /** Resolves when all events of the version have arrived. */
  async untilVersion(version: number): Promise<void> {
    await this.until(({ events }) =>
      events.some((event) => event.version >= version && event.last),
    );
  }

  /** Stops reading, so that flow control holds the server back. */
  pause(): void {
    this.#stream.pause();
  }

  resume(): void {
    this.#stream.resume();
  }

  cancel(): void {
    this.#stream.cancel();
  }
}
