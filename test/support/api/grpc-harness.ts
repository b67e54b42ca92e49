/**
 * A master's real gRPC server and a real client, on loopback. `FakeControlPlane` stands in for Raft
 * and holds the cluster state. HTTP tests share `testDeps`, the fake dependencies.
 */
import { type ClientReadableStream, credentials, Metadata, type ServiceError } from "@grpc/grpc-js";

import type { Clock } from "../../../src/common/base/clock.js";
import type { LogFields, Logger } from "../../../src/common/base/log.js";
import type { SelfCheckStats, MoveAdmin, MemberAdmin } from "../../../src/master/cluster/member.js";
import type {
  ReportedStats,
  ReportedShardStats,
} from "../../../src/master/placement/view/leader-stats.js";
import { Admission } from "../../../src/master/api/admission.js";
import type { RaftStatus, ServerDeps } from "../../../src/master/api/deps.js";
import type { NodeAddress } from "../../../src/master/leader/controller.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { GrpcMemberLink } from "../../../src/master/api/grpc/grpc-member-link.js";
import type { MemberLink } from "../../../src/master/api/findings/member-link.js";
import type { WithFindings } from "../../../src/master/api/findings/monitor.js";
import { withFindings } from "../../../src/master/api/operations/with-findings.js";
import type { AllocationDeps } from "../../../src/master/api/operations/allocation-deps.js";
import { withLeaderLink } from "../../../src/master/api/grpc/leader-link.js";
import { createGrpcServer, type GrpcApiServer } from "../../../src/master/api/grpc/server.js";
import { createMetrics } from "../../../src/master/api/metrics.js";
import { Reader } from "../../../src/master/api/read-policy.js";
import { requestIdMaker } from "../../../src/common/rest/request-origin.js";
import type { ClusterStateChange__Output } from "../../../src/common/generated/quidditch/master/ClusterStateChange.js";
import type { ClusterStateEvent__Output } from "../../../src/common/generated/quidditch/master/ClusterStateEvent.js";
import type { WatchClusterStateRequest } from "../../../src/common/generated/quidditch/master/WatchClusterStateRequest.js";
import { descriptorSetFile, messages, wire } from "../../../src/common/net/protocol/load.js";
import {
  methodDefinitions,
  type RequestOf,
  type ResponseOf,
  type UnaryMethod,
} from "../../../src/common/net/protocol/methods.js";
import type { ConnectionSecurity } from "../../../src/common/net/protocol/security.js";
import { assertValidLogCall } from "../log-lines.js";
import { FakeControlPlane } from "../fake-control-plane.js";
import { FakeLeaderQueries } from "./fake-leader-queries.js";
import { healthySelfCheck } from "./healthy-self-check.js";
import { inlineWhatIf } from "./inline-what-if.js";
import { VirtualClock } from "../virtual-clock.js";

export interface Outcome<T> {
  readonly response: T | undefined;
  readonly error: ServiceError | undefined;
  readonly trailer: Metadata;
}

/** Fakes the part of the leader that tracks data nodes. Records the calls from the gRPC server. */
export class FakeNodeReports {
  readonly heartbeats: { readonly nodeId: string; readonly stats: ReportedStats }[] = [];
  readonly registrationChecks: { readonly nodeId: string; readonly address: NodeAddress }[] = [];
  /** Wall-clock time in ms of the last contact, by node ID. Only tests set it, not `heartbeat`. */
  readonly lastSeenMsByNode: Map<string, number> = new Map<string, number>();
  allowsRegistration: boolean = true;
  readonly respondingNodes: Set<string> = new Set<string>();
  reportedShards: readonly ReportedShardStats[] = [
    { indexName: "logs", shard: 0, docsCount: 5, sizeBytes: 700 },
    { indexName: "logs", shard: 1, docsCount: 7, sizeBytes: 300 },
  ];

  shardStats(): Iterable<readonly ReportedShardStats[]> {
    return [this.reportedShards];
  }

  refreshShardStats(): Promise<void> {
    return Promise.resolve();
  }

  heartbeat(nodeId: string, stats: ReportedStats): void {
    this.heartbeats.push({ nodeId, stats });
  }

  lastSeenMs(nodeId: string): number | undefined {
    return this.lastSeenMsByNode.get(nodeId);
  }

  responds(nodeId: string): Promise<boolean> {
    return Promise.resolve(this.respondingNodes.has(nodeId));
  }

  mayRegister(nodeId: string, address: NodeAddress): Promise<boolean> {
    this.registrationChecks.push({ nodeId, address });
    return Promise.resolve(this.allowsRegistration);
  }
}

export class FakeLog implements Logger {
  readonly lines: { readonly level: string; readonly fields: LogFields }[] = [];
  readonly error: Logger["error"] = this.#recorder("error");
  readonly warn: Logger["warn"] = this.#recorder("warn");
  readonly info: Logger["info"] = this.#recorder("info");
  readonly debug: Logger["debug"] = this.#recorder("debug");

  child(): Logger {
    return this;
  }

  #recorder(level: string): Logger["info"] {
    return (fields, text) => {
      assertValidLogCall(fields, text);
      this.lines.push({ level, fields });
    };
  }
}

/** Creates fake dependencies for a gRPC or HTTP server. */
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
  let idsCount = 0;
  const fakeRaftStatus = (): RaftStatus => ({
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
    // A healthy disk, but dropped appends, a member with a different state and a lagging member.
    selfCheck: healthySelfCheck({
      droppedAppendsCount: 4,
      differingMembersCount: 1,
      lags: [{ memberId: 7, entriesCount: 12, seconds: 3 }],
    }),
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
      idsCount += 1;
      return `allocation-${String(idsCount)}`;
    },
    memberStatus: fakeRaftStatus,
    raftStatus: fakeRaftStatus,
    reader: new Reader({ controlPlane, clock }, () => {
      metrics.staleRead();
    }),
  };
  // Adds the client for calls to the leader, and the monitor that computes findings (problems).
  return withFindings(withLeaderLink(deps, security), noOtherMasters);
}

/** Fakes other masters with no findings (problems that `quidditch-admin status` prints). */
export const noOtherMasters: MemberLink = {
  report: () => Promise.resolve({ findings: [] }),
  clusterFindings: () => Promise.resolve(undefined),
  close: () => undefined,
};

/** Optional dependencies that the server receives unchanged. */
type ExtraDeps = Pick<
  ServerDeps,
  "audit" | "backups" | "journal" | "logAdmin" | "logLevels" | "ownFindings" | "upgradeAdmin"
>;

interface HarnessOptions extends ExtraDeps {
  readonly admission?: Admission;
  readonly advertiseHost?: string;
  /** Default: the virtual clock in `GrpcHarness.clock`. */
  readonly clock?: Clock;
  readonly localSocket?: string;
  readonly memberAdmin?: MemberAdmin | undefined;
  readonly moveAdmin?: MoveAdmin | undefined;
  readonly security?: ConnectionSecurity | undefined;
  /** Result of the master's check of its disk and peers. Default: the one in `testDeps`. */
  readonly selfCheck?: SelfCheckStats;
}

export class GrpcHarness {
  readonly controlPlane: FakeControlPlane;
  readonly clock: VirtualClock = new VirtualClock();
  readonly deps: ReturnType<typeof testDeps>;
  readonly server: GrpcApiServer;
  port = 0;
  #client: InstanceType<typeof wire.MasterService> | undefined;

  constructor(options: HarnessOptions = {}) {
    const { advertiseHost = "127.0.0.1", localSocket, security, ...depsOptions } = options;
    const { clock = this.clock, selfCheck, memberAdmin, moveAdmin, ...extraDeps } = depsOptions;
    this.controlPlane = new FakeControlPlane(clock);
    const defaults = testDeps(this.controlPlane, clock, security);
    const deps = {
      ...defaults,
      ...extraDeps,
      ...(selfCheck && { memberStatus: () => ({ ...defaults.memberStatus(), selfCheck }) }),
      ...(memberAdmin && { memberAdmin }),
      ...(moveAdmin && { moveAdmin }),
    };
    // Unlike `testDeps`, requests the findings of other masters over real gRPC.
    this.deps = withFindings(deps, new GrpcMemberLink(systemClock, security));
    const listener = { host: "127.0.0.1", port: 0, advertiseHost, localSocket, security };
    const serverOptions = { ...listener, networkClock: systemClock, descriptorSetFile };
    this.server = createGrpcServer(serverOptions, this.deps);
  }

  async start(): Promise<void> {
    this.port = await this.server.bind();
    this.server.setServing(true);
    this.#client = this.newClient();
  }

  async stop(): Promise<void> {
    this.#client?.close();
    await this.server.stop(0);
    this.clock.advanceSync(0); // Runs the timers that are already due.
  }

  get client(): InstanceType<typeof wire.MasterService> {
    if (this.#client === undefined) throw new Error("start the harness first");
    return this.#client;
  }

  newClient(): InstanceType<typeof wire.MasterService> {
    const address = `127.0.0.1:${String(this.port)}`;
    return new wire.MasterService(address, credentials.createInsecure(), {
      "grpc.use_local_subchannel_pool": 1, // A separate connection for each client.
      "grpc.max_receive_message_length": 4 * 1024 * 1024,
    });
  }

  /** Calls a unary method. A failure is returned in `error`, not thrown. */
  call<M extends UnaryMethod>(
    method: M,
    request: RequestOf<M>,
    options: { readonly metadata?: Metadata; readonly deadlineMs?: number } = {},
  ): Promise<Outcome<ResponseOf<M>>> {
    const definition = methodDefinitions[method];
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

  async ok<M extends UnaryMethod>(method: M, request: RequestOf<M>): Promise<ResponseOf<M>> {
    const { response, error } = await this.call(method, request);
    if (response === undefined) throw error ?? new Error("neither response nor error");
    return response;
  }

  /** Calls a unary method that must fail, and returns the details of the error. */
  async refused<M extends UnaryMethod>(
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

/** An event of a `WatchClusterState` stream, with its payload decoded. */
export interface ReceivedEvent {
  readonly version: number;
  readonly type: string;
  /** True for the last of the events that belong to this version of the cluster state. */
  readonly last: boolean;
  /** Size of the encoded payload. */
  readonly bytes: number;
  readonly change: ClusterStateChange__Output;
}

/** Records the events of a `WatchClusterState` stream. Only one caller can wait at a time. */
export class TestWatch {
  readonly events: ReceivedEvent[] = [];
  endError: ServiceError | undefined;
  readonly #stream: ClientReadableStream<ClusterStateEvent__Output>;
  #wakeWaiter: () => void = () => undefined;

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
      this.#wakeWaiter();
    });
    stream.on("error", (error: ServiceError) => {
      this.endError = error;
      this.#wakeWaiter();
    });
  }

  async until(isDone: (watch: TestWatch) => boolean): Promise<void> {
    while (!isDone(this)) {
      await new Promise<void>((resolve) => {
        this.#wakeWaiter = resolve;
      });
    }
  }

  /** Resolves when all events up to this version of the cluster state have arrived. */
  async untilVersion(version: number): Promise<void> {
    const endsVersion = (event: ReceivedEvent): boolean => event.version >= version && event.last;
    await this.until(({ events }) => events.some(endsVersion));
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
