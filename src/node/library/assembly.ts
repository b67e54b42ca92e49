/** Connects the parts of a node: its copies, its gRPC port, its cluster state and its router. */
import { setMaxListeners } from "node:events";

import type { Server } from "@grpc/grpc-js";

import { exitCode, FatalError } from "../../common/base/errors.js";
import { SharedTimer } from "../../common/base/shared-timer.js";
import { nodeClock } from "./async.js";
import { checkDataDirectory, markDataDirectory } from "./data-directory.js";
import type { DataNodeOptions } from "./data-node-options.js";
import { withReserve } from "./disk/disk-reserve.js";
import { HangingDiskError } from "./disk/disk-watch.js";
import { diskFiles } from "./files.js";
import { hasFullDisk } from "./host-load.js";
import { diskCheckMs } from "./limits.js";
import { admissionOf } from "./network/call-access.js";
import type { DataCalls } from "./network/calls.js";
import type { GrpcMasterLink } from "./network/connections.js";
import type { Masters } from "./network/masters.js";
import { type NodeSecurity, openNodeSecurity, type PlainTextRole } from "./network/node-tls.js";
import {
  addReplicationService,
  addStateService,
  GrpcReplicationLinks,
  withLocalCalls,
} from "./network/replication-links.js";
import { addDataService } from "./network/server.js";
import type { NodeHandle } from "./node-handle.js";
import { defaultTuning, type Tuning } from "./replication/limits.js";
import { ReplicatingNode } from "./replication/replicating-node.js";
import type { StoredCopies } from "./replication/stored-copies.js";
import type { ClusterView } from "./routing/cluster-view.js";
import { withCurrentIndex } from "./routing/current-index.js";
import { ofOwnCluster } from "./routing/own-cluster.js";
import { withOwnReplica } from "./routing/own-replica.js";
import { Router } from "./routing/router.js";
import { StateBarrier } from "./routing/state-barrier.js";
import { StateWatch, type Watch } from "./routing/state-watch.js";
import { type NodeDeps, startNode } from "./running-node.js";
import { Stores } from "./stores/stores.js";
import { claimDirectory, claimAfterOrder } from "./directory-owner.js";
import type { Engine } from "./engine.js";

/** The additions of a program that serves clients. */
export interface Extension extends Pick<NodeDeps, "linger" | "httpAddress"> {
  readonly plainRoles?: readonly PlainTextRole[];
  readonly servesStreams?: boolean;
  /** Can replace the handlers of DataService. */
  readonly dataCalls?: (calls: DataCalls) => DataCalls;
}

export interface AssembledNode {
  readonly handle: NodeHandle;
  readonly router: Router;
  readonly view: ClusterView;
  readonly barrier: StateBarrier;
  readonly masters: Masters<GrpcMasterLink>;
  readonly peers: Pick<GrpcReplicationLinks, "selectTasks" | "expungeCopy">;
  readonly security: NodeSecurity | undefined;
  readonly copies: StoredCopies;
  readonly stores: Stores | undefined;
  readonly fence: ReplicatingNode["fence"];
  /** Has accepted no call yet, so the caller can add services. */
  readonly server: Server;
  readonly stopping: AbortSignal;
}

const defaults = {
  bindAddr: "127.0.0.1",
  grpcPort: 9303,
  tier: "",
  maxShards: 0,
  labels: {},
  version: "",
};

const noGate = { pass: (): Promise<void> => Promise.resolve() };

/** @throws FatalError if the port, the directory or a certificate cannot be used. */
export async function assembleNode(
  given: DataNodeOptions,
  { plainRoles = ["node"], dataCalls = (calls) => calls, servesStreams, ...others }: Extension = {},
): Promise<AssembledNode> {
  const options = { ...defaults, ...given };
  const { nodeId, dataDir, engine, logger, tls } = options;
  requireMasters(options.masters);
  const tuning = tuningOf(given.tuning);
  const security = tls && (await openNodeSecurity(tls, nodeId, logger, plainRoles));
  const watch = new StateWatch(nodeClock);
  const deps = { logger, security, ...others, ...hooksOf(given, watch) };
  const files = withReserve(diskFiles, dataDir);
  const parts = { options, engine, tuning, logger, files, clock: nodeClock };
  const stores = given.repositories && new Stores(given.repositories, nodeClock);
  const { handle, surroundings, behaviour, server } = await startNode(options, deps, {
    peerLinks: GrpcReplicationLinks,
    admit: admissionOf(security?.own, plainRoles),
    checkDirectory: () => checkDataDirectory(diskFiles, dataDir, engine.kind, formatMaxOf(engine)),
    open: async (around) => {
      await markDataDirectory(diskFiles, dataDir, engine.kind).then(files.fillReserve);
      await claimDirectory(files, options);
      const isDiskFull = (): Promise<boolean> => around.hostLoad().then(hasFullDisk, () => false);
      const findStore = stores?.find.bind(stores);
      const nodeDeps = { ...parts, ...around, isDiskFull, findStore, view: watch.view };
      return ReplicatingNode.open({ ...nodeDeps, servesStreams }).catch((error: unknown) => {
        if (!(error instanceof HangingDiskError)) throw error;
        throw new FatalError(exitCode.temporary, `cannot read ${dataDir}: ${error.message}`);
      });
    },
    addServices: (grpc, node) => {
      addDataService(grpc, { gate: noGate, logger }, dataCalls(withLeaderVersion(node, watch)));
      addReplicationService(grpc, noGate, withCurrentIndex(node.replication, watch, node.copies));
      addStateService(grpc, noGate, (version) => watch.awaitVersion(version));
    },
  });
  const { masters, peers, processUuid } = surroundings;
  const aborter = new AbortController();
  const stopping = aborter.signal;
  // Each waiting request listens to this signal.
  setMaxListeners(0, stopping);
  const events: Watch = (request, signal) => masters.current.watch(request, signal);
  const watching = watch.follow(ofOwnCluster(events, behaviour.fence), logger, stopping, masters);
  const claiming = claimAfterOrder(parts, behaviour.copies.all(), stopping);
  const end = (): Promise<void> => {
    aborter.abort();
    stores?.stop();
    return claiming.then(() => watching);
  };
  const { view } = watch;
  const { fence } = behaviour;
  const localCalls = withCurrentIndex(behaviour.replication, watch, behaviour.copies);
  const remote = withOwnReplica(peers, behaviour.copies);
  const links = withLocalCalls(remote, { nodeId, clock: new SharedTimer(nodeClock) }, localCalls);
  const barrier = new StateBarrier({ nodeId, watch, fence, masters, peers, stopping });
  const untilCurrent = (): Promise<boolean> => barrier.untilCurrent();
  const routerDeps = { ...parts, routing: view, untilCurrent, links, stopping };
  return {
    handle: withEnd(handle, end),
    router: new Router(routerDeps, processUuid, tuning.batchBytesTarget),
    barrier,
    view,
    masters,
    peers,
    security,
    server,
    stopping,
    copies: behaviour.copies,
    stores,
    fence,
  };
}

function hooksOf(
  { onFatal }: DataNodeOptions,
  watch: StateWatch,
): Pick<NodeDeps, "onFatal" | "onHeartbeat"> {
  let wasAllowed = true;
  return {
    onFatal,
    // Masters of release 0.7 omit the filters of sources. None is left once format 3 is allowed.
    onHeartbeat({ allows_disk_format_3: isAllowed = false }) {
      if (isAllowed && !wasAllowed) watch.reload();
      wasAllowed = isAllowed;
    },
  };
}

function formatMaxOf(engine: Engine): number | undefined {
  return engine.useFormat3 === undefined ? engine.formatMax : 3;
}

/** A node that cannot call the masters learns from their calls that its cluster state is old. */
function withLeaderVersion({ data: calls, fence }: ReplicatingNode, watch: StateWatch): DataCalls {
  return {
    ...calls,
    GetNodeStats: (request) => {
      const { cluster_version: version, cluster_uuid: uuid } = request;
      if (version !== undefined && uuid === fence.record.clusterUuid)
        watch.noteLeaderVersion(version);
      return calls.GetNodeStats(request);
    },
  };
}

function withEnd(handle: NodeHandle, end: () => Promise<void>): NodeHandle {
  const { nodeId, address, port } = handle;
  return {
    nodeId,
    address,
    port,
    registered: () => handle.registered(),
    // Running calls of clients still need the router.
    stop: () => handle.stop().finally(end),
    kill: async () => {
      await Promise.all([handle.kill(), end()]);
    },
  };
}

const tuningMinimums = new Map([
  ["stallMsMax", diskCheckMs],
  ["budgetsFactor", 0.01],
  ["runningReadsCountMax", 1],
]);

function tuningOf(given: Partial<Tuning> = {}): Tuning {
  const tuning = { ...defaultTuning, ...given };
  for (const [name, value] of Object.entries(tuning)) {
    // These two determine the size of a message.
    const isBounded = name === "batchBytesTarget" || name === "repairBytesMax";
    const [min, max] = isBounded
      ? [1, defaultTuning[name]]
      : [tuningMinimums.get(name) ?? 0, Infinity];
    if (value >= min && value <= max) continue;
    const text = `tuning.${name} is ${value}; use a number from ${min} to ${max}`;
    throw new FatalError(exitCode.config, text);
  }
  return tuning;
}

function requireMasters(addresses: readonly string[]): void {
  if (addresses.length > 0) return;
  throw new FatalError(exitCode.config, "masters is empty; list the gRPC address of each master");
}
