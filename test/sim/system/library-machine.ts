/** A node of the library, with the pretended hardware and the faults of a reference node. */
import { status } from "@grpc/grpc-js";

import type { Clock } from "../../../src/common/base/clock.js";
import type { SimulatedHardware } from "../../../src/node/devnode/simulated-hardware.js";
import type { Faults } from "../../../src/node/devnode/faults.js";
import { pause } from "../../../src/common/host/pause.js";
import type { PutDocumentRequest } from "../../../src/common/generated/quidditch/devnode/PutDocumentRequest.js";
import { CallError } from "../../../src/node/library/call-error.js";
import type { StoredDocument } from "../../../src/node/library/engine.js";
import type { HostLoad } from "../../../src/node/library/host-load.js";
import type { Response } from "../../../src/node/library/replication/messages.js";
import { targetOf } from "../../../src/node/library/replication/replication-deps.js";
import type { StoredCopy } from "../../../src/node/library/replication/stored-copy.js";
import type { CrashKind } from "../../support/devnode/memory-files.js";
import type { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import {
  type HeldShard,
  heldShardOf,
  idleMachine,
  type SimulatedNode,
} from "../../support/devnode/simulated-node.js";
import {
  type Hardware,
  LibraryNode,
  type LibraryNodeOptions,
} from "../../support/node-library/library-node.js";
import { documentLinesOf } from "../../support/node-library/memory-engine.js";

type Equipment = Pick<SimulatedHardware, "diskBytes" | "copyBytes" | "recoveryMs">;

export class LibraryMachine implements SimulatedNode, Hardware {
  readonly nodeId: string;
  readonly address: string;
  readonly engineKind = "memory-1";
  /** Number of processes that have ended. */
  endsCount = 0;
  readonly #node: LibraryNode;
  readonly #equipment: Equipment;
  readonly #clock: Clock;
  #faults: Partial<Faults> = {};
  #coordinationCallMs: number | undefined;

  /** Adds the machine to the cluster. */
  constructor(cluster: DevNodeCluster, options: LibraryNodeOptions, equipment: Equipment) {
    this.#node = new LibraryNode(cluster, { ...options, hardware: this });
    this.#equipment = equipment;
    this.#clock = cluster.clock;
    this.nodeId = this.#node.nodeId;
    this.address = this.#node.address;
    cluster.nodes.set(this.nodeId, this);
    cluster.disks.set(this.nodeId, this.#node.files);
  }

  get disk(): Pick<LibraryNode, "files" | "stores"> {
    return this.#node;
  }

  get isUp(): boolean {
    return this.#node.isUp;
  }

  get isStarting(): boolean {
    return this.#node.isStarting;
  }

  /** Resolves when the node stops. */
  start(): Promise<void> {
    return this.#node.start();
  }

  crash(kind: CrashKind = "process"): void {
    this.#node.crash(kind);
    this.#endProcess();
  }

  restart(kind?: CrashKind): Promise<void> {
    this.crash(kind);
    return this.start();
  }

  async stop(): Promise<void> {
    await this.#node.stop();
    if (!this.isUp) this.#endProcess();
  }

  async handle(method: string, request: object): Promise<object> {
    if (method === "PutDocument") return this.#put(request);
    if (method === "CreateShard" && this.isUp && this.#faults.failCreate === true) {
      throw new CallError(status.INTERNAL, "injected fault: CreateShard fails");
    }
    const response = await this.#node.handle(method, request);
    if (method !== "GetNodeStats" || this.#coordinationCallMs === undefined) return response;
    const ageMs = Math.floor(this.#clock.monotonicMs() - this.#coordinationCallMs);
    return { ...response, coordination_call_age_ms: ageMs };
  }

  noteCoordinationCall(): void {
    this.#coordinationCallMs = this.#clock.monotonicMs();
  }

  heldShards(): readonly HeldShard[] {
    return this.#node.copies.map(heldShardOf);
  }

  documents(indexUuid: string, shard: number): ReturnType<SimulatedNode["documents"]> {
    return this.#stored(indexUuid, shard).flatMap(({ body, ...rest }) =>
      body === undefined ? [] : { ...rest, body: Buffer.from(body) },
    );
  }

  documentIds(): readonly string[] {
    return this.heldShards().flatMap(({ indexUuid, shard }) =>
      this.#stored(indexUuid, shard).flatMap(({ id, body }) => (body === undefined ? [] : id)),
    );
  }

  /** The documents of a copy, with their terms, sequence numbers and versions. */
  contentOf(indexUuid: string, shard: number): string[] {
    return documentLinesOf(this.#stored(indexUuid, shard));
  }

  /** A ballast of the size of the disk makes each write to it fail. */
  setFaults(faults: Partial<Faults>): void {
    this.#faults = faults;
    const { diskBytes } = this.#equipment;
    this.#node.isDiskFull = diskBytes > 0 && (faults.ballastBytes ?? 0) >= diskBytes;
  }

  load(): HostLoad {
    const { diskBytes } = this.#equipment;
    const usedBytes = this.#node.copies.reduce(
      (sum, copy) => sum + this.extraBytes(copy),
      this.#faults.ballastBytes ?? 0,
    );
    const diskUsedBytes = Math.min(usedBytes, diskBytes);
    return { ...idleMachine, diskTotalBytes: diskBytes, diskUsedBytes };
  }

  extraBytes({ record, isFilled }: StoredCopy): number {
    if (!isFilled) return 0;
    return this.#faults.indexBytes?.[record.indexName] ?? this.#equipment.copyBytes;
  }

  /** A recovery is slow, or fails, at its last call. */
  async beforeCall(method: string, clock: Clock): Promise<void> {
    if (method !== "Join") return;
    await pause(clock, this.#faults.recoveryMs ?? this.#equipment.recoveryMs);
    if (this.#faults.failRecoveryPercent === undefined) return;
    throw new CallError(status.ABORTED, "injected fault: the recovery fails");
  }

  #endProcess(): void {
    this.endsCount += 1;
    this.#coordinationCallMs = undefined;
    this.setFaults({});
  }

  #stored(indexUuid: string, shard: number): StoredDocument[] {
    const copy = this.#node.copies.find(
      ({ record }) => record.indexUuid === indexUuid && record.shard === shard,
    );
    return [...((copy && this.#node.storeOf(copy)?.documents.values()) ?? [])];
  }

  /** Writes to this node without a router. The first call only returns a position in the log. */
  async #put(put: PutDocumentRequest): Promise<object> {
    const { index_name: indexName = "", index_uuid: indexUuid = "", shard_id: shard = 0 } = put;
    const name = { indexName, indexUuid, shard };
    const request = {
      target: targetOf({ engine: { kind: this.engineKind } }, name, this.nodeId),
      request_id: put.document_id,
      operations: [{ action: "index", id: put.document_id, source: put.body }],
    };
    const write = async (position: number): Promise<Response<"Write">> =>
      (await this.handle("Write", { ...request, after_position: position })) as Response<"Write">;
    const response = await write((await write(-1)).committed_position);
    if (response.outcomes[0]?.result === "created") return response;
    throw new CallError(status.UNAVAILABLE, response.refusal);
  }
}
