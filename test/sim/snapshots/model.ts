/** The models of all shards of both clusters, and the check of each restored primary. */
import { basename, dirname } from "node:path";

import { assertDefined } from "../../../src/common/base/assert.js";
import { folderName } from "../../../src/node/library/copies/copy-registry.js";
import type { StoreBatch } from "../../../src/node/library/engine.js";
import { endMark, runAt } from "../../../src/node/library/replication/history.js";
import { decodeEntry, type Request } from "../../../src/node/library/replication/messages.js";
import { isConsistent, type Progress } from "../../../src/node/library/replication/shard-log.js";
import type { IndexRecord } from "../../../src/common/model/model.js";
import type { RestoreOrigin } from "../../../src/common/model/restore-origin.js";
import type { LibraryNode } from "../../support/node-library/library-node.js";
import type { MemoryStore } from "../../support/node-library/memory-engine.js";
import type { Scene } from "../replication/scene.js";
import { linesAt, nameOf, pathTo, placeOf, type Point, ShardModel } from "./shard-model.js";
import type { StoredManifest } from "./stored-snapshots.js";

interface RestoredShard {
  readonly uuid: string;
  readonly shard: number;
  readonly origin: RestoreOrigin;
}

export class Model {
  /** Each manifest that was ever listed, by its folder. */
  readonly manifests: Map<string, StoredManifest> = new Map<string, StoredManifest>();
  /** By UUID of a restored index: it must have each write that was acknowledged before this time. */
  readonly promisedMs: Map<string, number> = new Map<string, number>();
  /** The entries of the current jump of a clock. */
  readonly #ahead: Point[] = [];
  /** The entries of the jumps that ended in repository format 1, which cannot note a correction. */
  readonly #uncorrected = new Set<Point>();
  readonly #scene: Scene;
  /** Both maps use the name of a copy's folder. */
  readonly #shards = new Map<string, ShardModel>();
  readonly #restored = new Map<string, RestoredShard>();

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  shard(indexUuid: string, shard: number): ShardModel {
    return this.#shardIn(folderName(indexUuid, shard));
  }

  onIndex({ uuid, shards, restoredFrom: origin }: IndexRecord): void {
    if (origin === undefined) return;
    for (const shard of shards.keys())
      this.#restored.set(folderName(uuid, shard), { uuid, shard, origin });
  }

  onJumpEnded(hasRepositoryId: boolean): void {
    for (const point of this.#ahead.splice(0)) if (!hasRepositoryId) this.#uncorrected.add(point);
  }

  onBatch(store: MemoryStore, batch: StoreBatch, folder: string): void {
    const progress = JSON.parse(batch.progress) as Progress;
    const name = basename(dirname(folder));
    const shard = this.#shardIn(name);
    for (const { position, bytes } of batch.log) {
      const isKnown = shard.find({ position, runId: runAt(progress, position)?.id ?? "" });
      if (isKnown) continue;
      const { entry } = decodeEntry(bytes);
      shard.addEntry(entry, progress, this.#scene.cluster.clock.wallMs());
      const point = shard.find(placeOf(entry));
      if (point?.isAhead === true) this.#ahead.push(point);
    }
    if (!isConsistent(progress) || shard.find(endMark(progress))) return;
    const root = shard.addRoot(progress, [...store.documents.values()]);
    const restored = this.#restored.get(name);
    if (restored !== undefined) this.#checkRestore(restored, root);
  }

  onAcknowledged(node: LibraryNode, { target, request_id: id }: Request<"Write">): void {
    const copy = target && node.find(target.index_uuid, target.shard_id);
    const record = copy && node.storeOf(copy)?.log.findLast(({ requestId }) => requestId === id);
    if (!record) return;
    const shard = this.shard(target.index_uuid, target.shard_id);
    const point = shard.find(placeOf(decodeEntry(record.bytes).entry));
    shard.acknowledge(
      assertDefined(point, "each entry is known"),
      this.#scene.cluster.clock.wallMs(),
    );
  }

  #checkRestore({ uuid, shard, origin }: RestoredShard, root: Point): void {
    const { findings, coverage } = this.#scene;
    const { manifestFolder, indexUuid, until = -Infinity } = origin;
    const source = this.shard(indexUuid, shard);
    const index = this.manifests.get(manifestFolder)?.indices.find((one) => one.uuid === indexUuid);
    const stored = index?.shards.find(({ number }) => number === shard);
    const mark = stored && source.find(stored.mark);
    const states = mark ? source.statesFrom(mark, until === "latest" ? Infinity : until) : [];
    const text = linesAt(root).join();
    const equal = states.filter((state) => linesAt(state).join() === text);
    const subject = `shard ${shard} of ${uuid} from ${JSON.stringify(origin)}`;
    findings.expect(equal.length > 0, "restore", () => `${subject} has other documents`);
    const beforeMs = this.promisedMs.get(uuid) ?? 0;
    const lacked = equal
      .flatMap((state) => source.lackedBy(state, beforeMs) ?? [])
      .filter((point) => !this.#followsUncorrectedJump(point, until));
    findings.expect(
      lacked.length < equal.length,
      "moment",
      () => `${subject} lacks ${lacked.map(nameOf).join()}`,
    );
    coverage.count(equal[0] === mark ? "restored: mark" : "restored: later state");
  }

  /** A restore to a moment stops at the first entry with a later time. */
  #followsUncorrectedJump(point: Point, until: number | "latest"): boolean {
    if (until === "latest") return false;
    return pathTo(point).some((one) => this.#uncorrected.has(one));
  }

  #shardIn(folder: string): ShardModel {
    const shard = this.#shards.get(folder) ?? new ShardModel(this.#scene.findings);
    this.#shards.set(folder, shard);
    return shard;
  }
}
