/** Carries out the orders for one primary and one repository. It ends with that primary. */
import type { ChainOrder__Output } from "../../../common/generated/quidditch/data/ChainOrder.js";
import type { ChainReport } from "../../../common/generated/quidditch/data/ChainReport.js";
import { ChainWriter } from "./chain-writer.js";
import { ShardSnapshot } from "./shard-snapshot.js";
import type { UploadContext } from "./upload-context.js";

export class ShardUploads {
  readonly context: UploadContext;
  #chain: ChainWriter | undefined;
  #snapshot: ShardSnapshot | undefined;
  #flushId = "";

  constructor(context: UploadContext) {
    this.context = context;
  }

  /** True until the ordered mark and flush are complete. */
  get isBusy(): boolean {
    const isFlushing = this.#flushId !== "" && this.#flushId !== this.#flushedId;
    return isFlushing || (this.#snapshot !== undefined && this.#snapshot.result === undefined);
  }

  get #flushedId(): string {
    return this.#chain?.flushedId ?? this.#flushId;
  }

  /** Must be called regularly, even if the order is the same. */
  obey(order: ChainOrder__Output): void {
    const { chain, follows, snapshot_id: snapshotId, flush_id: flushId } = order;
    if (chain !== "" || snapshotId !== "") this.#useChain(chain);
    else if (this.#chain === undefined) this.context.source.awaitOrder();
    if (snapshotId !== this.#snapshot?.id) this.#stopSnapshot();
    if (snapshotId !== "") this.#snapshot ??= new ShardSnapshot(this.context, order, this.#chain);
    this.#flushId = flushId;
    this.#chain?.follow(follows, flushId);
    this.#snapshot?.follow(follows);
  }

  report(): ChainReport {
    const chain = this.#chain;
    return {
      is_primary: true,
      problem: this.#snapshot?.problem || (chain?.problem ?? ""),
      flushed_id: this.#flushedId,
      docs_count: this.context.source.documentsCount,
      ...(chain && { has_gap: chain.hasGap, complete_ms: chain.completeMs }),
      ...(this.#snapshot && progressOf(this.#snapshot)),
    };
  }

  stop(): void {
    this.#stopSnapshot();
    this.#chain?.stop();
  }

  #useChain(chain: string): void {
    if (chain === (this.#chain?.name ?? "")) return;
    // A sweep can delete a chain that is no longer ordered, so no mark may refer to it.
    if (this.#snapshot?.newChain === undefined) this.#stopSnapshot();
    this.#chain?.stop();
    this.#chain = chain === "" ? undefined : new ChainWriter(this.context, chain);
  }

  #stopSnapshot(): void {
    this.#snapshot?.stop();
    this.#snapshot = undefined;
  }
}

function progressOf(snapshot: ShardSnapshot): ChainReport {
  const { uploaded, result } = snapshot;
  return {
    uploaded_bytes: uploaded.bytes,
    uploaded_objects_count: uploaded.objectsCount,
    uploaded_docs_count: snapshot.uploadedDocumentsCount,
    ...(result === undefined ? { is_queued: snapshot.isQueued } : { result }),
  };
}
