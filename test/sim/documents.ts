/**
 * Clients that write documents through the primaries of the committed state. A copy that becomes
 * active or primary must hold every document that was acknowledged before, and so must all active
 * copies at the end. No document may be acknowledged while an in-sync copy is down.
 */
import {
  isActive,
  primaryOf,
  type IndexRecord,
  type ShardCopy,
  type ShardRecord,
} from "../../src/common/model/model.js";
import type { PutDocumentRequest } from "../../src/common/generated/quidditch/devnode/PutDocumentRequest.js";
import { limitedCall } from "../support/limited-call.js";
import type { DataNodes } from "./data-nodes.js";
import { FirstDocuments } from "./first-documents.js";
import { EventLoop } from "./event-loop.js";
import type { Request } from "./plan.js";
import type { Reference, ShardChange } from "./reference.js";
import type { Routes } from "./routes.js";
import { streamOf } from "./seeded.js";
import type { ShardPlace } from "./shard-place.js";
import type { Coverage, Findings } from "./violation.js";
import type { World } from "./world.js";

const deadlineMs = 15_000;
/** No fault cuts the links of this place. */
const clientPlace = 90;

/** A document that each in-sync copy must hold. */
export interface Acknowledged extends ShardPlace {
  readonly id: string;
}

interface DocumentsDeps {
  readonly reference: Reference;
  readonly nodes: DataNodes;
  readonly routes: Routes;
  readonly findings: Findings;
  readonly coverage: Coverage;
}

export class Documents {
  readonly #deps: DocumentsDeps;
  readonly #loop: EventLoop;
  /** Ids of acknowledged documents by index uuid and shard. */
  readonly #acknowledged = new Map<string, string[]>();
  #openCount = 0;

  constructor(seed: number, world: World, deps: DocumentsDeps) {
    this.#deps = deps;
    const { reference, coverage, findings } = deps;
    this.#loop = new EventLoop(world, {
      random: streamOf(seed, "documents"),
      faults: { rate: 1, wallOffsetMs: 0 },
      onTouched: () => undefined,
      onThrown: (thrown) => {
        findings.add("client died", String(thrown));
      },
    });
    const { clock } = this.#loop;
    const put = this.#put.bind(this);
    const firstDocuments = new FirstDocuments({ clock, reference, coverage, put });
    reference.onShard = (change) => {
      this.#checkChange(change);
      firstDocuments.note(change).catch((thrown: unknown) => {
        findings.add("client died", String(thrown));
      });
    };
  }

  get openCount(): number {
    return this.#openCount;
  }

  /** Adds documents that were acknowledged before the run. */
  remember(documents: readonly Acknowledged[]): void {
    for (const document of documents) this.#idsOf(document).push(document.id);
  }

  /** Writes one document for each request. */
  send({ key, amount, value }: Request): void {
    const { reference, findings } = this.#deps;
    const indices = [...reference.state.indices.values()];
    const index = indices[key % Math.max(1, indices.length)];
    const shard = index?.shards[Math.floor(amount * index.shards.length)];
    const primary = shard === undefined ? undefined : primaryOf(shard);
    if (index === undefined || shard === undefined || primary === undefined) return;
    if (!isActive(primary)) return;
    this.#put(placeOf(index, shard.number), primary.nodeId, value).catch((thrown: unknown) => {
      findings.add("client died", String(thrown));
    });
  }

  /** Writes through the primary of the committed state. */
  write(index: IndexRecord, shard: ShardRecord, id: string, onAcknowledged: () => void): void {
    this.#put(placeOf(index, shard.number), primaryOf(shard)?.nodeId ?? "", id).then(
      (isAcknowledged) => {
        if (isAcknowledged) onAcknowledged();
      },
      (thrown: unknown) => {
        this.#deps.findings.add("client died", String(thrown));
      },
    );
  }

  /** Checks that each active copy of an existing shard has all acknowledged documents. */
  finish(): void {
    for (const index of this.#deps.reference.state.indices.values()) {
      for (const { number, copies } of index.shards) {
        for (const copy of copies) if (isActive(copy)) this.#check(index, number, copy);
      }
    }
  }

  /** Writes a document through a node; true if it was acknowledged. */
  async #put(place: ShardPlace, nodeId: string, id: string): Promise<boolean> {
    const { nodes, routes, coverage } = this.#deps;
    const node = nodes.node(nodeId);
    if (node === undefined) return false;
    const request: PutDocumentRequest = {
      index_name: place.indexName,
      index_uuid: place.indexUuid,
      shard_id: place.shard,
      document_id: id,
      body: Buffer.from(id),
    };
    this.#openCount += 1;
    const checkStopped = this.#watchStoppedCopies(place);
    const limits = { deadlineMs, signal: new AbortController().signal };
    try {
      await limitedCall(this.#loop.clock, limits, (signal) => {
        const call = { to: node.address, method: "PutDocument", request, deadlineMs, signal };
        return routes.call(clientPlace, this.#loop, call);
      });
      coverage.count("document acknowledged");
      this.#idsOf(place).push(id);
      checkStopped();
      return true;
    } catch {
      coverage.count("document not acknowledged");
      return false;
    } finally {
      this.#openCount -= 1;
    }
  }

  /** Returns a check that no copy is in-sync whose node has been down since this call. */
  #watchStoppedCopies({ indexName, indexUuid, shard }: ShardPlace): () => void {
    const { reference, nodes, findings } = this.#deps;
    const recordNow = (): ShardRecord | undefined => {
      const index = reference.state.indices.get(indexName);
      return index?.uuid === indexUuid ? index.shards[shard] : undefined;
    };
    const stopped = (recordNow()?.copies ?? []).flatMap(({ nodeId, allocationId }) => {
      const machine = nodes.node(nodeId);
      if (machine === undefined || machine.node.isUp || machine.node.isStarting) return [];
      return { machine, allocationId, startsCount: machine.startsCount };
    });
    return () => {
      for (const { machine, allocationId, startsCount } of stopped) {
        const isWrong =
          machine.startsCount === startsCount && recordNow()?.inSync.includes(allocationId);
        findings.expect(isWrong !== true, "in-sync", () => {
          return `${indexName}/${shard} acknowledges a write without ${machine.nodeId}`;
        });
      }
    };
  }

  #checkChange({ index, before, after }: ShardChange): void {
    for (const copy of after.copies) {
      const old = before?.copies.find(({ allocationId }) => allocationId === copy.allocationId);
      const isNew = old === undefined || !isActive(old) || old.role !== copy.role;
      const isUp = this.#deps.nodes.node(copy.nodeId)?.node.isUp === true;
      if (isActive(copy) && isNew && isUp) this.#check(index, after.number, copy);
    }
  }

  #check(index: IndexRecord, shard: number, copy: ShardCopy): void {
    const { nodes, findings, coverage } = this.#deps;
    const held = new Set(nodes.documents(copy.nodeId, index.uuid, shard).map(({ id }) => id));
    for (const id of this.#idsOf(placeOf(index, shard))) {
      coverage.count("document looked for");
      findings.expect(held.has(id), "documents", () => {
        const where = `${index.name}/${String(shard)} on ${copy.nodeId} (${copy.role})`;
        return `${where} lacks the acknowledged document ${id}`;
      });
    }
  }

  #idsOf({ indexUuid, shard }: ShardPlace): string[] {
    const key = `${indexUuid}/${String(shard)}`;
    const known = this.#acknowledged.get(key) ?? [];
    this.#acknowledged.set(key, known);
    return known;
  }
}

function placeOf(index: IndexRecord, shard: number): ShardPlace {
  return { indexName: index.name, indexUuid: index.uuid, shard };
}
