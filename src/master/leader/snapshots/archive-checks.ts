/**
 * Checks that a snapshot can replace an index whose writes are blocked. Each primary compares its
 * final mark with the manifest, and reads its chain back. The leader reads the record of the index.
 */
import type { ArchiveCheckOrder } from "../../../common/generated/quidditch/data/ArchiveCheckOrder.js";
import type { ArchiveCheckReport__Output } from "../../../common/generated/quidditch/data/ArchiveCheckReport.js";
import { readState } from "../../../common/repository/manifest.js";
import { BadObjectError } from "../../../common/repository/object-store.js";
import type { IndexRecord } from "../../../common/model/model.js";
import { wireRepository } from "../requests/snapshot-wire.js";
import type { Context } from "./context.js";
import type { ListedSnapshot } from "./leader-snapshots.js";
import { limits } from "./limits.js";
import { liveIndex, primaryNodeOf } from "./orders.js";
import type { RepositoryManager } from "./repository-manager.js";

export interface CheckSubject {
  readonly manager: RepositoryManager;
  readonly index: IndexRecord;
  /** Without a snapshot, the check only waits until all primaries have the block. */
  readonly snapshot: ListedSnapshot | undefined;
}

interface ShardCheck {
  readonly nodeId: string;
  readonly order: ArchiveCheckOrder & { readonly id: string; readonly shard_id: number };
  report?: ArchiveCheckReport__Output;
}

interface Check extends CheckSubject {
  readonly shards: readonly ShardCheck[];
  progressAtMs: number;
}

export class ArchiveChecks {
  readonly #context: Context;
  readonly #running = new Set<Check>();

  constructor(context: Context) {
    this.#context = context;
  }

  countIn(manager: RepositoryManager): number {
    return [...this.#running].filter((check) => check.manager === manager).length;
  }

  /** Returns the first error that a node has reported for the selected checks. */
  problemOf(isSelected: (subject: CheckSubject) => boolean): string | undefined {
    const shards = [...this.#running].filter(isSelected).flatMap((check) => check.shards);
    return firstText(shards, "problem");
  }

  ordersOf(nodeId: string): ArchiveCheckOrder[] {
    return [...this.#running]
      .flatMap(({ shards }) => shards)
      .filter((shard) => shard.nodeId === nodeId && !hasEnded(shard))
      .map(({ order }) => order);
  }

  note(report: ArchiveCheckReport__Output): void {
    for (const check of this.#running) {
      const shard = check.shards.find(({ order }) => order.id === report.id);
      if (shard === undefined || hasEnded(shard)) continue;
      const hasProgress = report.read_bytes > (shard.report?.read_bytes ?? 0);
      if (hasProgress) check.progressAtMs = this.#context.monotonicMs();
      shard.report = report;
    }
  }

  /**
   * Returns the defect of the snapshot, or an empty text if it has passed. Returns undefined if the
   * check was cancelled, or if the index or one of its primaries has changed.
   *
   * @throws MasterError
   */
  async run(subject: CheckSubject, isCancelled: () => boolean): Promise<string | undefined> {
    const context = this.#context;
    const check = { ...subject, shards: this.#plan(subject), progressAtMs: context.monotonicMs() };
    const isOutdated = (): boolean => isCancelled() || !this.#isCurrent(check);
    const isStalled = (): boolean =>
      context.monotonicMs() - check.progressAtMs > context.tuning.stallMs;
    this.#running.add(check);
    context.wake();
    try {
      await context.until(() => isOutdated() || isDecided(check) || isStalled(), Infinity);
      if (isOutdated()) return undefined;
      if (!isDecided(check)) throw subject.manager.link.error(stallReason(check));
      const defect = firstText(check.shards, "defect") ?? (await defectOfRecord(subject));
      // The cache can lack a deletion by the masters from before a restore.
      await subject.manager.catalog.refresh("own");
      return defect;
    } finally {
      this.#running.delete(check);
    }
  }

  #plan({ manager, index, snapshot }: CheckSubject): ShardCheck[] {
    return index.shards.map((shard) => ({
      nodeId: primaryNodeOf(shard),
      order: {
        id: this.#context.session.newId(),
        repository: wireRepository(manager.link.spec),
        manifest_folder: snapshot?.folder ?? "",
        index_uuid: index.uuid,
        shard_id: shard.number,
        primary_term: shard.primaryTerm,
        state_version: this.#context.state.version,
      },
    }));
  }

  #isCurrent({ index, shards, manager }: Check): boolean {
    const { state } = this.#context;
    const current = liveIndex(state, index);
    const repository = state.repositories.get(manager.name);
    if (repository === undefined || !manager.serves(repository)) return false;
    if (current?.version !== index.version) return false;
    return current.shards.every((shard) => {
      const { nodeId, order } = shards[shard.number] ?? {};
      return primaryNodeOf(shard) === nodeId && shard.primaryTerm === order?.primary_term;
    });
  }
}

function hasEnded({ report }: ShardCheck): boolean {
  return report !== undefined && (report.has_passed || report.defect !== "");
}

/** After a defect, all primaries must still have the block, so that the next snapshot is final. */
function isDecided({ shards }: Check): boolean {
  if (!shards.every(({ report }) => report?.has_mark === true)) return false;
  return shards.every(hasEnded) || firstText(shards, "defect") !== undefined;
}

function firstText(shards: readonly ShardCheck[], field: "problem" | "defect"): string | undefined {
  for (const { nodeId, order, report } of shards) {
    const text = report?.[field].slice(0, limits.reasonLengthMax) ?? "";
    if (text !== "") return `shard ${order.shard_id} on node [${nodeId}]: ${text}`;
  }
  return undefined;
}

function stallReason({ shards }: Check): string {
  const nodeId = shards.find((shard) => !hasEnded(shard))?.nodeId ?? "";
  return firstText(shards, "problem") ?? `node [${nodeId}] makes no progress, or needs an upgrade`;
}

async function defectOfRecord({ manager, index, snapshot }: CheckSubject): Promise<string> {
  if (snapshot === undefined) return "the snapshot is missing";
  try {
    for await (const line of readState(manager.link.read, snapshot.folder, snapshot)) {
      if (line.kind === "index" && line.index.uuid === index.uuid) return "";
    }
    return "the manifest lacks the record of the index";
  } catch (thrown) {
    if (thrown instanceof BadObjectError) return thrown.message;
    throw thrown;
  }
}
