/** Starts and stops `quidditch-node`: the library, the SQLite engine, and the ports for clients. */
import { setTimeout as sleep } from "node:timers/promises";

import { hostPortText, isLoopback } from "../../common/base/host-port.js";
import type { Logger } from "../../common/base/log.js";
import { type AssembledNode, assembleNode } from "../library/assembly.js";
import { nodeClock as clock } from "../library/async.js";
import type { DataCalls } from "../library/network/calls.js";
import { addTaskService } from "../library/network/task-service.js";
import { openFilesMax } from "../library/open-files.js";
import type { Tuning } from "../library/replication/limits.js";
import { oldStateText } from "../library/routing/routing.js";
import { Tasks } from "./changes/tasks.js";
import { ClientAccess } from "./cluster/client-access.js";
import { Forwarder } from "./cluster/forwarder.js";
import { Mappings } from "./cluster/mappings.js";
import { ReturnedCopies } from "./cluster/returned-copies.js";
import type { NodeConfig } from "./config/node-config.js";
import { addDocumentService } from "./grpc/document-service.js";
import type { HttpDeps } from "./http/http-deps.js";
import { startHttpServer } from "./http/server.js";
import { coordinationLingerMs, masterCallMs, searchMsMax } from "./limits.js";
import { createMetrics } from "./metrics.js";
import { IndexNames } from "./requests/index-names.js";
import { MemoryBudget } from "./requests/memory-budget.js";
import { ReadAhead } from "./scrolls/read-ahead.js";
import { ownSizing } from "./sizing.js";
import { createSqliteEngine } from "./sqlite/engine.js";
import { Denials } from "./cluster/denials.js";
import { type HasLostRevision, Owners } from "./cluster/owners.js";
import { limitGarbageOfRequests, readResidentBytes } from "./sqlite/garbage.js";

export interface RunningNode {
  /** gRPC address, as `host:port`. */
  readonly address: string;
  readonly httpPort: number;
  /** See {@link NodeHandle.registered}. */
  registered(): Promise<boolean>;
  reloadCertificates(): Promise<void>;
  /** Lets running requests finish, unregisters the node, and closes its files. */
  stop(): Promise<void>;
  /** After a stop: true if a thread still waits for the disk or for a repository. */
  hasHangingCalls(): boolean;
}

export interface NodeDeps {
  readonly log: Logger;
  readonly onFatal: (error: unknown) => void;
}

interface Phase {
  isRegistered: boolean;
  isStopping: boolean;
  coordinationCallMs: number | undefined;
}

/** Does not wait for a master. @throws FatalError if a port, the directory or a file is unusable. */
export async function startQuidditchNode(config: NodeConfig, deps: NodeDeps): Promise<RunningNode> {
  const { log, onFatal } = deps;
  const phase: Phase = { isRegistered: false, isStopping: false, coordinationCallMs: undefined };
  const mappings = Promise.withResolvers<Mappings>();
  const httpAddress = Promise.withResolvers<string | undefined>();
  const owners = new Owners(clock);
  const engine = createSqliteEngine({
    watchOwner: owners.watch,
    rulesOf: async (index) => (await mappings.promise).of(index),
    onRebuildError: (error) => {
      log.warn(
        { event: "rebuild-failed", error },
        "A rebuild of segments has failed, and will be repeated",
      );
    },
    searchMsMax,
    openFilesMax: () => openFilesMax("copies"),
  });
  const node = await assembleNode(
    { ...config.node, tuning: tuningOf(config), engine, logger: log, onFatal },
    {
      plainRoles: config.plainRoles,
      servesStreams: true,
      httpAddress: httpAddress.promise,
      dataCalls: (calls) => withCoordinationAge(calls, phase),
      linger: () => sleep(phase.coordinationCallMs === undefined ? 0 : coordinationLingerMs),
    },
  );
  const clientDeps = clientDepsOf(node, { log, phase, owners }, config);
  owners.keepChecking(revisionCheckOf(node), node.stopping).catch(onFatal);
  const onCoordinationCall = (): void => {
    phase.coordinationCallMs = clock.monotonicMs();
  };
  addDocumentService(node.server, { ...clientDeps, onCoordinationCall });
  addTaskService(node.server, clientDeps.tasks, node.copies);
  mappings.resolve(clientDeps.mappings);
  mappings.promise.then((one) => one.keepCurrent()).catch(onFatal);
  const registered = node.handle.registered().then((is) => (phase.isRegistered = is));
  if (node.security?.own === undefined) {
    registered.then(() => clientDeps.access.keepCurrent(node.stopping)).catch(onFatal);
  }
  const stopNode = (): Promise<void> => node.handle.stop().then(() => engine.stop());
  const httpOptions = { ...config.http, security: node.security?.own?.http };
  const http = await startHttpServer(httpOptions, clientDeps).catch(async (error: unknown) => {
    const stopped = stopNode();
    httpAddress.resolve(undefined);
    await stopped;
    throw error;
  });
  httpAddress.resolve(httpAddressOf(config, http.port));
  return {
    address: node.handle.address,
    httpPort: http.port,
    registered: () => registered,
    reloadCertificates: async () => node.security?.own?.files.reload(),
    hasHangingCalls: () => engine.hasCalls() || hasFileCalls() || node.stores?.hasCalls() === true,
    stop: async () => {
      phase.isStopping = true;
      clientDeps.tasks.stop();
      await http.stop();
      await stopNode();
    },
  };
}

/** A name in `advertise_addr` also suits the certificate. The masters replace a wildcard. */
function httpAddressOf({ http, node }: NodeConfig, port: number): string {
  const isShared = http.host === node.bindAddr && !isLoopback(hostPortText({ ...http, port }));
  return (
    http.advertised ?? hostPortText({ host: (isShared && node.advertiseAddr) || http.host, port })
  );
}

function tuningOf({ node }: NodeConfig): Partial<Tuning> {
  const { share, pools } = ownSizing();
  return { ...node.tuning, budgetsFactor: share, runningReadsCountMax: pools.searcher + 1 };
}

function hasFileCalls(): boolean {
  return process.getActiveResourcesInfo().some((name) => /^(FSReq|CloseReq|FileHandle)/.test(name));
}

function withCoordinationAge(calls: DataCalls, phase: Phase): DataCalls {
  return {
    ...calls,
    GetNodeStats: async (request) => {
      const stats = await calls.GetNodeStats(request);
      if (phase.coordinationCallMs === undefined) return stats;
      const ageMs = Math.round(clock.monotonicMs() - phase.coordinationCallMs);
      return { ...stats, coordination_call_age_ms: ageMs };
    },
  };
}

function revisionCheckOf({ masters, stopping: signal }: AssembledNode): HasLostRevision {
  return async (name, revision) => {
    const [request, limits] = [
      { checked_name: name, revision },
      { deadlineMs: masterCallMs, signal },
    ];
    const response = await masters.tryEach((link) => link.call("GetAccess", request, limits));
    return response.has_lost_revision;
  };
}

function clientDepsOf(
  node: AssembledNode,
  { log, phase, owners }: { readonly log: Logger; readonly phase: Phase; readonly owners: Owners },
  config: NodeConfig,
): HttpDeps {
  const { version = "", nodeId } = config.node;
  const { router, view, barrier, masters } = node;
  const notReady = (): string | undefined => {
    if (phase.isStopping) return "the node is stopping";
    if (!phase.isRegistered) return "no master has registered this node yet; see its log";
    if (barrier.isOld) return oldStateText("this node");
    return view.isKnown ? undefined : "no master has sent the cluster state yet";
  };
  const limits = { deadlineMs: masterCallMs, signal: node.stopping };
  const budget = new MemoryBudget(readResidentBytes, limitGarbageOfRequests);
  const isReady = (): boolean => notReady() === undefined;
  const metrics = createMetrics({ ...node, version, isReady, heldBytes: () => budget.heldBytes });
  const denials = new Denials(clock, log, metrics.denial);
  const access = new ClientAccess(
    (token) =>
      masters.tryEach((link) => link.call("GetAccess", { token, knows_limits: true }, limits)),
    clock,
    denials,
  );
  return {
    self: { nodeId, advertised: config.http.advertised },
    router,
    view,
    barrier,
    access,
    denials,
    budget,
    metrics,
    notReady,
    clock,
    log,
    peers: node.peers,
    stopping: node.stopping,
    tasks: new Tasks(node.handle.nodeId, clock, log, owners.watch),
    readAhead: new ReadAhead(clock, budget),
    mappings: new Mappings(node),
    names: new IndexNames(node),
    forwarder: new Forwarder(node),
    returnedCopies: new ReturnedCopies(node),
  };
}
