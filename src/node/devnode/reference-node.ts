/**
 * The reference data node. It shows how a data node implements the protocol in
 * docs/go-nodes-and-protocol.md.
 * Read these files in this order. Steps 1, 2 and 5 name files in node/library/.
 *
 * 1. membership.ts: the node registers with the masters and sends heartbeats.
 * 2. fence.ts and shard-requests.ts: the masters create, update and delete shard copies.
 * 3. replica.ts: a new copy reads its documents from the primary, then receives its writes.
 * 4. primary.ts: a primary sends writes to the other copies before it acknowledges them.
 * 5. reports.ts: the node reports copies that are complete or have failed.
 *
 * This file connects them with the gRPC calls in calls.ts. node.ts starts and stops the node.
 */
import { status } from "@grpc/grpc-js";

import type { NodeStats } from "../../common/generated/quidditch/master/NodeStats.js";
import { CallError, textOf } from "../library/call-error.js";
import { Fence } from "../library/copies/fence.js";
import { capabilities, dataCallsOf } from "../library/copies/master-calls.js";
import { StatsCollector, type Totals } from "../library/copies/node-stats.js";
import { Reports } from "../library/copies/reports.js";
import { ShardRequests } from "../library/copies/shard-requests.js";
import type { DataCalls } from "../library/network/calls.js";
import type { ReplicatingNodeDeps } from "../library/replication/replicating-node.js";
import { DiskSpace } from "./disk-space.js";
import type { DevNodeBehaviour, DocumentCalls, PeerLinks } from "./document-calls.js";
import { checkDocument } from "./document-log.js";
import type { FaultGate } from "./faults.js";
import type { DevNodeOptions } from "./options.js";
import { Primary } from "./primary.js";
import { Replica } from "./replica.js";
import type { ShardCopy } from "./shard-copy.js";
import { FolderCreation, ShardRegistry } from "./shard-registry.js";

export interface ReferenceNodeDeps extends Omit<
  ReplicatingNodeDeps,
  "options" | "engine" | "tuning" | "isDiskFull" | "peers" | "view"
> {
  readonly options: Pick<DevNodeOptions, "nodeId" | "dataDir" | "maxShards" | "equipment">;
  /** The node closes these links when it stops. */
  readonly peers: PeerLinks;
  readonly gate: FaultGate;
  /** Address for other nodes, as `host:port`. */
  readonly address: string;
}

/** Loads the data directory and resumes recoveries. The node neither listens nor registers yet. */
export async function openReferenceNode(deps: ReferenceNodeDeps): Promise<ReferenceNode> {
  const { options, files, logger } = deps;
  await files.makeDirectory(options.dataDir);
  const fence = await Fence.open(files, options.dataDir);
  const registry = await ShardRegistry.open(files, options.dataDir, logger);
  return new ReferenceNode(deps, { fence, registry });
}

export class ReferenceNode implements DevNodeBehaviour {
  readonly capabilities: readonly string[] = capabilities;
  readonly processUuid: string;
  readonly #deps: ReferenceNodeDeps;
  readonly #stats: StatsCollector<ShardCopy>;
  readonly #fence: Fence;
  readonly #registry: ShardRegistry;
  readonly #shardRequests: ShardRequests<ShardCopy>;
  readonly #primary: Primary;
  readonly #replica: Replica;
  readonly #reports: Reports;
  readonly #folders: FolderCreation;
  readonly #stopping = new AbortController();
  #damageReported: Promise<void> | undefined;

  constructor(
    deps: ReferenceNodeDeps,
    stored: { readonly fence: Fence; readonly registry: ShardRegistry },
  ) {
    const { options, clock, peers, gate, logger, processUuid } = deps;
    this.processUuid = processUuid;
    this.#deps = deps;
    this.#fence = stored.fence;
    this.#registry = stored.registry;
    const { signal } = this.#stopping;
    const reporter = { nodeId: options.nodeId, processUuid };
    this.#reports = new Reports(reporter, deps.masters, signal);
    const { registry } = stored;
    const disk = new DiskSpace(options.equipment, gate, registry);
    const stats = new StatsCollector({
      ...deps,
      reporter,
      registry,
      bytesOf: (copy) => disk.bytesOf(copy),
      isHidden: (copy) => gate.omits(copy.record),
      overrides: () => simulatedTotals(disk, gate),
    });
    this.#stats = stats;
    const timeWrite = stats.timeWrite.bind(stats);
    const shared = { peers, reports: this.#reports, clock, logger, disk, gate, timeWrite };
    this.#primary = new Primary(shared, signal);
    this.#replica = new Replica(shared, deps.address);
    this.#shardRequests = new ShardRequests(
      {
        ...stored,
        recoveries: this.#replica.recoveries,
        clock,
        processUuid,
        mustFitCopy: (record) => {
          disk.mustFitCopy(record);
        },
        passStep: (step) => gate.passStep(step),
      },
      options.maxShards,
    );
    this.#folders = new FolderCreation({
      clock,
      logger,
      copies: () => registry.all(),
      inTurn: (copy, step) => this.#shardRequests.inTurn(copy, step),
    });
    this.#replica.recoveries.resume(registry.all());
    if (registry.all().some((copy) => copy.isNew)) this.#folders.schedule();
  }

  get data(): DataCalls {
    const calls = dataCallsOf({
      registry: this.#registry,
      shardRequests: this.#shardRequests,
      stats: this.#stats,
      fence: this.#fence,
    });
    return {
      ...calls,
      CreateShard: async (request) => {
        this.#deps.gate.passCreate();
        const response = await calls.CreateShard(request);
        this.#folders.schedule();
        return response;
      },
      Search: () => {
        throw new CallError(status.UNIMPLEMENTED, "use DocumentService to read documents");
      },
    };
  }

  get documents(): DocumentCalls {
    return {
      PutDocument: async (request) => {
        checkDocument(request.document_id, request.body);
        const copy = this.#registry.requested(request);
        const stored = await this.#primary.put(copy, request.document_id, request.body);
        return { sequence: stored.sequence, primary_term: stored.term };
      },
      GetDocument: (request) => {
        const copy = this.#registry.requested(request);
        const found = this.#stats.timeSearch(copy, () => copy.documents.get(request.document_id));
        return found === undefined ? { found: false } : { found: true, body: found.body };
      },
      ListDocuments: (request) => {
        const copy = this.#registry.requested(request);
        const list = (): string[] => copy.documents.all().map((document) => document.id);
        return { document_ids: this.#stats.timeSearch(copy, list) };
      },
      ReplicateDocument: async (request) => {
        this.#requireOwnNodeId(request.node_id);
        await this.#replica.accept(
          this.#registry.find(request.index_uuid, request.shard_id),
          request,
        );
        return { acknowledged: true };
      },
      Recover: (request) => {
        const { index_uuid: indexUuid, shard_id: shard } = request;
        const copy = this.#registry.find(indexUuid, shard);
        if (copy === undefined) {
          throw new CallError(status.NOT_FOUND, `shard ${indexUuid}:${shard} not found`);
        }
        return this.#primary.recover(copy, request);
      },
    };
  }

  copies(): readonly ShardCopy[] {
    return this.#registry.all();
  }

  async heartbeatStats(): Promise<NodeStats | undefined> {
    // A process that hangs sends no heartbeats either.
    return this.#deps.gate.faults.hang ? undefined : await this.#stats.heartbeat();
  }

  onRegistered(): void {
    this.#damageReported ??= this.#reportDamagedCopies();
  }

  halt(): void {
    this.#stopping.abort();
    for (const copy of this.copies()) copy.stopRecovery();
  }

  prepareStop(): Promise<void> {
    return this.#folders.createAll();
  }

  async close(): Promise<void> {
    this.halt();
    await this.#folders.close();
    await this.#shardRequests.idle();
    await this.#replica.recoveries.idle();
    await this.#damageReported;
    this.#deps.peers.close();
    await this.#registry.close();
  }

  /**
   * Rejects a write for another node, whose address this node may have taken over. From the
   * response "not found", the primary would wrongly conclude that the other node lacks the copy.
   */
  #requireOwnNodeId(nodeId: string): void {
    if (nodeId === "" || nodeId === this.#deps.options.nodeId) return;
    const text = `this is node ${this.#deps.options.nodeId}, not ${nodeId}`;
    throw new CallError(status.UNAVAILABLE, text);
  }

  async #reportDamagedCopies(): Promise<void> {
    for (const copy of this.copies().filter((one) => !one.readable)) {
      try {
        await this.#reports.failed(copy, copy.failure);
      } catch (error) {
        this.#deps.logger.warn(
          { event: "report-refused", shard: copy.key, why: textOf(error) },
          "the masters rejected the report of a damaged copy",
        );
      }
    }
  }
}

function simulatedTotals(disk: DiskSpace, { faults }: FaultGate): Partial<Totals> {
  const { cpuPercent, searchPerSec, indexingPerSec } = faults;
  const { totalBytes } = disk;
  return {
    ...(cpuPercent !== undefined && { cpuPercent }),
    ...(searchPerSec !== undefined && { searchPerSec }),
    ...(indexingPerSec !== undefined && { indexingPerSec }),
    // The simulated files can exceed the size of the disk.
    ...(totalBytes > 0 && {
      diskTotalBytes: totalBytes,
      diskUsedBytes: Math.min(disk.usedBytes, totalBytes),
    }),
  };
}
