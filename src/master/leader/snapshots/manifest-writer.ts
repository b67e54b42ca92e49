/** Writes the manifest of a run whose result is final. */
import { manifestFolder, manifestHeadKey } from "../../../common/repository/keys.js";
import {
  type Manifest,
  manifestObjects,
  type SnapshotSummary,
  type StateLine,
} from "../../../common/repository/manifest.js";
import { BackgroundTask } from "./background-task.js";
import type { Catalog } from "./catalog.js";
import type { ChainTracker } from "./chain-tracker.js";
import type { Context } from "./context.js";
import { globalLines, repositoryLines } from "./records/state-lines.js";
import type { RepositoryLink } from "./repository-link.js";
import type { SnapshotRun } from "./snapshot-run.js";

/** The parts of a repository that snapshots and anchors use. */
export interface RunParts {
  readonly context: Context;
  readonly link: RepositoryLink;
  readonly catalog: Catalog;
  readonly chains: ChainTracker;
}

type Marks = Pick<SnapshotSummary, "anchorOwners" | "hasRecords">;

export class ManifestWriter {
  readonly task: BackgroundTask;
  readonly #parts: RunParts;
  readonly #run: SnapshotRun;
  /** Each attempt writes the same bytes to the same keys, because a failed one can still arrive. */
  #frozen: { readonly folder: string; readonly manifest: Manifest } | undefined;

  constructor(parts: RunParts, run: SnapshotRun) {
    this.#parts = parts;
    this.#run = run;
    this.task = new BackgroundTask(parts.context, `write the manifest of ${run.job.name}`);
  }

  /** Returns undefined if the manifest is no longer needed. */
  async write(marksOf: () => Marks, isWanted: () => boolean): Promise<SnapshotSummary | undefined> {
    const { context, link, catalog, chains } = this.#parts;
    const startMs = context.monotonicMs();
    // The replaced chains must reach the last mark, or no snapshot covers the moments before it.
    this.#frozen ??= await chains.flush(
      this.#run.replacingIndices(catalog.policyTips.size > 0),
      () => this.#freeze(marksOf(), context.monotonicMs() - startMs),
    );
    const { folder, manifest } = this.#frozen;
    const partBytes = context.tuning.manifestPartBytes;
    for (const { key, content } of manifestObjects(folder, manifest, partBytes)) {
      if (key === manifestHeadKey(folder)) await context.confirmLeadership();
      if (!isWanted()) return undefined;
      await link.write(key, content);
    }
    await catalog.own.addManifest(manifest.summary.id, folder);
    return manifest.summary;
  }

  #freeze(marks: Marks, flushMs: number): { readonly folder: string; readonly manifest: Manifest } {
    const { context, catalog, link } = this.#parts;
    const { state, leadership, session } = context;
    const { clusterUuid } = catalog.own;
    const run = this.#run;
    const { job } = run;
    const reason = run.reason();
    const failedResult = job.allowsPartial ? "PARTIAL" : "FAILED";
    const endedAtMs = context.wallMs();
    const summary = {
      id: job.id,
      name: job.name,
      clusterUuid,
      clusterName: state.clusterName,
      featureVersion: state.featureVersion,
      number: (catalog.ownList.snapshots.at(-1)?.number ?? 0) + 1,
      result: reason === "" ? "SUCCESS" : failedResult,
      reason,
      startedAtMs: endedAtMs - Math.max(0, context.policyMs() - job.sinceMs),
      endedAtMs,
      includesGlobalState: job.includesGlobalState,
      metadataJson: job.metadataJson,
      policy: marks.anchorOwners === undefined ? (job.policy ?? "") : anchorPolicy,
      isExtra: job.isExtra === true,
      ...(job.isArchive && { isArchive: job.isArchive }),
      ...marks,
    } as const;
    // The records are newer than all marks, so their mappings have the fields of all documents.
    const lines = run.records().map((index): StateLine => ({ kind: "index", index }));
    const repositories = link.spec.id === undefined ? [] : repositoryLines(state);
    const global = job.includesGlobalState ? [...globalLines(state), ...repositories] : [];
    // The wall clock can have been corrected during the flush.
    const flushedAtMs = Math.floor(endedAtMs - flushMs);
    const rank = { epoch: leadership.epoch, version: state.version };
    return {
      folder: manifestFolder(clusterUuid, job.id, rank, session.newId()),
      manifest: { summary, indices: run.manifestLines(flushedAtMs), state: [...lines, ...global] },
    };
  }
}

/** An anchor serves all policies of its repository. No policy can have this name. */
const anchorPolicy = "_all";
