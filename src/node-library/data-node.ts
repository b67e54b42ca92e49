/**
 * The library for data nodes, exported as `quidditch-master/data-node`. It registers a node, obeys
 * the masters, replicates and recovers shards, and routes requests. Its user supplies a storage
 * engine. docs/data-node-library.md has an example.
 */
import { exitCode, FatalError } from "../base/errors.js";
import type { Logger } from "../base/log.js";
import { nodeClock } from "./async.js";
import { checkDataDirectory, markDataDirectory } from "./data-directory.js";
import type { Documents } from "./documents.js";
import type { Engine } from "./engine.js";
import { diskFiles } from "./files.js";
import type { GrpcMasterLink } from "./network/connections.js";
import type { Masters } from "./network/masters.js";
import { openNodeSecurity } from "./network/node-tls.js";
import { addReplicationService, GrpcReplicationLinks } from "./network/replication-links.js";
import { addDataService } from "./network/server.js";
import type { NodeHandle } from "./node-handle.js";
import type { NodeOptions } from "./node-options.js";
import { defaultTuning, type Tuning } from "./replication/limits.js";
import { ReplicatingNode } from "./replication/replicating-node.js";
import { Router } from "./routing/router.js";
import { type WatchDeps, WatchedRouting } from "./routing/watched-routing.js";
import { startNode } from "./running-node.js";

export type {
  Documents,
  Failure,
  Operation,
  Outcome,
  ReadResult,
  SearchResult,
} from "./documents.js";
export type {
  Engine,
  IndexIdentity,
  LogRecord,
  Prepare,
  Prepared,
  Proposal,
  ShardStore,
  StoreBatch,
  StoredDocument,
  StoreSizes,
} from "./engine.js";
export { DamagedStoreError } from "./engine.js";

export interface DataNodeOptions
  extends
    Pick<NodeOptions, "nodeId" | "dataDir" | "masters">,
    Partial<Omit<NodeOptions, "nodeId" | "dataDir" | "masters">> {
  readonly engine: Engine;
  /** A logger of pino fits. */
  readonly logger: Logger;
  readonly tuning?: Partial<Tuning>;
  /** Called if the node gives up its registration, as when no address belongs to a master. */
  readonly onFatal?: (error: unknown) => void;
}

export interface DataNode extends NodeHandle {
  /** Reaches the documents on all nodes. It checks no permissions. */
  readonly documents: Documents;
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

/**
 * Opens the data directory, listens, and starts the registration without waiting for a master.
 *
 * @throws an error that names the cause, if the port, the directory or a certificate cannot be
 * used.
 */
export async function startDataNode(given: DataNodeOptions): Promise<DataNode> {
  const options = { ...defaults, ...given };
  const { nodeId, dataDir, engine, logger, tls } = options;
  if (options.masters.length === 0) {
    throw new FatalError(exitCode.config, "masters is empty; list the gRPC address of each master");
  }
  const tuning = tuningOf(given.tuning);
  const security = tls && (await openNodeSecurity(tls, nodeId, logger, ["master", "node"]));
  const deps = { logger, security, onFatal: options.onFatal };
  const parts = { options, engine, tuning, logger, files: diskFiles, clock: nodeClock };
  const { handle, surroundings } = await startNode(options, deps, {
    peerLinks: GrpcReplicationLinks,
    checkDirectory: () => checkDataDirectory(diskFiles, dataDir, engine.kind),
    open: async (around) => {
      await markDataDirectory(diskFiles, dataDir, engine.kind);
      return ReplicatingNode.open({ ...parts, ...around });
    },
    addServices: (server, node) => {
      addDataService(server, { gate: noGate, logger }, node.data);
      addReplicationService(server, noGate, node.replication);
    },
  });
  const stopping = new AbortController();
  const routing = new WatchedRouting();
  const watching = routing.follow(
    { watch: watchOf(surroundings.masters), clock: nodeClock, logger },
    stopping.signal,
  );
  const endRouting = (): Promise<void> => {
    stopping.abort();
    return watching;
  };
  const routerDeps = { ...parts, routing, links: surroundings.peers, stopping: stopping.signal };
  return {
    nodeId,
    address: handle.address,
    port: handle.port,
    documents: new Router(routerDeps, surroundings.processUuid, tuning.batchBytesTarget),
    registered: () => handle.registered(),
    stop: () => endRouting().then(() => handle.stop()),
    kill: async () => {
      await Promise.all([handle.kill(), endRouting()]);
    },
  };
}

function tuningOf(given: Partial<Tuning> = {}): Tuning {
  const tuning = { ...defaultTuning, ...given };
  for (const [name, value] of Object.entries(tuning)) {
    // These two determine the size of a message.
    const isBounded = name === "batchBytesTarget" || name === "repairBytesMax";
    const [min, max] = isBounded ? [1, defaultTuning[name]] : [0, Infinity];
    if (value >= min && value <= max) continue;
    const text = `tuning.${name} is ${value}; use a number from ${min} to ${max}`;
    throw new FatalError(exitCode.config, text);
  }
  return tuning;
}

/** Heartbeats notice a master that hangs, so a watch uses the master that they have selected. */
function watchOf(masters: Masters<GrpcMasterLink>): WatchDeps["watch"] {
  return (request, signal) => {
    const link = masters.current;
    return link.watch(request, signal, () => masters.current === link);
  };
}
