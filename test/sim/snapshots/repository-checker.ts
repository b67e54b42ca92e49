/**
 * Checks the repository after each change. It restores a snapshot when that is listed, and again
 * when an object that it has used disappears. No other change can alter the result, because a key
 * never gets two contents.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import { textOf } from "../../../src/node/library/call-error.js";
import {
  chainFolder,
  clusterOfKey,
  founderOf,
  manifestHeadKey,
  parseSnapshotKey,
  formatKey,
} from "../../../src/common/repository/keys.js";
import type { ManifestHead, StoredShard } from "../../../src/common/repository/manifest.js";
import type { Command } from "../../../src/master/state/commands.js";
import type { ClusterState } from "../../../src/common/model/model.js";
import type { SnapshotJob } from "../../../src/common/model/snapshot-job.js";
import type { Scene } from "../replication/scene.js";
import { keepDeletedMs } from "./config.js";
import type { StoreRequest } from "./faulty-store.js";
import type { Model } from "./model.js";
import { linesAt, nameOf, placeOf } from "./shard-model.js";
import { entriesOf, SnapshotReader, type StoredManifest } from "./stored-snapshots.js";
import { isAnchor } from "../../../src/master/leader/snapshots/stored-snapshots.js";
import { parseUploadKey } from "../../../src/common/repository/records.js";

export interface CheckedSnapshot extends StoredManifest {
  readonly folder: string;
  readonly usedKeys: ReadonlySet<string>;
}

interface Snapshot {
  readonly id: string;
  readonly requestedAtMs: number;
  /** Its manifests and markers. */
  readonly keys: Set<string>;
  /** Stays after the deletion, because the objects remain for a while. */
  checked?: CheckedSnapshot;
  isListed?: boolean;
  hasSucceeded?: boolean;
  isDeletionRequested?: boolean;
  /** Time of the oldest marker that it has ever had. */
  markedAtMs: number;
}

export class RepositoryChecker {
  readonly #scene: Scene;
  readonly #model: Model;
  /** The result of all requests, without the damage by faults. */
  readonly #objects = new Map<string, Uint8Array>();
  /** Includes deleted objects. */
  readonly #contents = new Map<string, Uint8Array>();
  readonly #firstRecordsMs = new Map<string, number>();
  readonly #snapshots = new Map<string, Snapshot>();

  constructor(scene: Scene, model: Model) {
    this.#scene = scene;
    this.#model = model;
  }

  /** The snapshots of both clusters, in the order of their requests. */
  get listed(): CheckedSnapshot[] {
    return this.listedWithAnchors.filter(({ head }) => head.anchorOwners === undefined);
  }

  get listedWithAnchors(): CheckedSnapshot[] {
    return [...this.#snapshots.values()].flatMap((one) =>
      one.isListed ? (one.checked ?? []) : [],
    );
  }

  /** The time at which the first record of this cluster has arrived. */
  firstRecordMs(clusterUuid: string): number {
    return this.#firstRecordsMs.get(clusterUuid) ?? Infinity;
  }

  get #wallMs(): number {
    return this.#scene.cluster.clock.wallMs();
  }

  onJob({ id, stage }: SnapshotJob): void {
    const snapshot: Snapshot = this.#snapshots.get(id) ?? {
      id,
      requestedAtMs: this.#wallMs,
      keys: new Set(),
      markedAtMs: Infinity,
    };
    snapshot.isDeletionRequested ||= stage === "deleting";
    this.#snapshots.set(id, snapshot);
  }

  /** Receives each accepted command, with the state after it. */
  onCommand(command: Command, state: ClusterState): void {
    const { findings, coverage } = this.#scene;
    if (command.kind === "snapshot.finish") {
      coverage.count(`snapshot: ${command.outcome}`);
      const snapshot = this.#snapshot(command.id);
      snapshot.hasSucceeded = command.outcome === "success";
      this.#checkListing(snapshot);
    }
    if (command.kind !== "snapshot.delete" || command.run === undefined) return;
    coverage.count("deletion by a policy");
    const tasks = state.snapshotPolicies.get(command.run.policy)?.tasks;
    const tested = tasks?.test.lastSuccess?.snapshotId;
    const successes = this.listed
      .map(({ head }) => head)
      .filter((head) => head.clusterUuid === state.clusterUuid && head.result === "SUCCESS")
      .filter((head) => head.policy === command.run?.policy && !head.isExtra);
    const kept = command.snapshots.find(({ id }) => id === tested || id === successes.at(-1)?.id);
    findings.expect(!kept, "retention", () => `${kept?.id} is the newest or the tested success`);
    const { ageMsMax = 0 } = state.snapshotPolicies.get(command.run.policy)?.deletion ?? {};
    const young = command.snapshots
      .map(({ id }) => this.#snapshot(id))
      .find((one) => !one.checked?.head.isExtra && this.#wallMs - one.requestedAtMs < ageMsMax);
    findings.expect(!young, "retention", () => `${young?.id} is younger than its policy requires`);
  }

  /** `content` is undefined after a deletion. */
  onChange({ key, clusterUuid }: StoreRequest, content: Uint8Array | undefined): void {
    const { findings } = this.#scene;
    findings.expect(
      clusterOfKey(key) === clusterUuid,
      "own folder",
      () => `${clusterUuid} changes ${key}`,
    );
    if (content === undefined) this.#onDeleted(key);
    else this.#onWritten(key, content);
    if (parseUploadKey(key) !== undefined && !this.#firstRecordsMs.has(clusterUuid))
      this.#firstRecordsMs.set(clusterUuid, this.#wallMs);
    const parsed = parseSnapshotKey(key);
    if (parsed === undefined) return;
    const snapshot = this.#snapshot(parsed.id);
    if (content === undefined) snapshot.keys.delete(key);
    else snapshot.keys.add(key);
    if (parsed.kind === "marker") snapshot.markedAtMs = Math.min(snapshot.markedAtMs, parsed.atMs);
    this.#checkListing(snapshot);
  }

  #onWritten(key: string, content: Uint8Array): void {
    this.#checkFormat(key, content);
    const isFormat = key === formatKey(clusterOfKey(key));
    const isSame = isFormat || Buffer.compare(this.#contents.get(key) ?? content, content) === 0;
    this.#scene.findings.expect(isSame, "one content", () => `${key} gets a second content`);
    this.#contents.set(key, content);
    this.#objects.set(key, content);
    const [, indexUuid, number] = /\/chains\/([^.]+)\.(\d+)\..*\/log\//.exec(key) ?? [];
    if (indexUuid === undefined) return;
    const shard = this.#model.shard(indexUuid, Number(number));
    for (const entry of entriesOf(content)) {
      const point = shard.find(placeOf(entry));
      if (point === undefined) this.#scene.findings.add("commit", `${key} has an unknown entry`);
      else shard.commit(point);
    }
  }

  /** Release 0.7 must understand each object, or refuse the folder. */
  #checkFormat(key: string, content: Uint8Array): void {
    const { findings, coverage } = this.#scene;
    const text = /\/snapshots\//.test(key) ? Buffer.from(content).toString() : "";
    const isNew =
      /\/(id|records|times)\/|anchor/.test(key) ||
      /hasRecords|hasWholeLog|"kind":"repository"/.test(text);
    const format = Buffer.from(this.#objects.get(formatKey(clusterOfKey(key))) ?? []).toString();
    findings.expect(
      !isNew || format.includes("2"),
      "format",
      () => `${key} is in a folder of format 1`,
    );
    if (format.includes("1") && key.endsWith("/format")) coverage.count("format raised");
  }

  #onDeleted(key: string): void {
    this.#scene.findings.expect(!key.endsWith("/format"), "format", () => `${key} is deleted`);
    if (!this.#objects.delete(key)) return;
    const kind = parseSnapshotKey(key)?.kind ?? key.split("/")[1];
    this.#scene.coverage.count(`deleted: ${kind}`);
    for (const snapshot of this.#snapshots.values()) {
      const { checked, markedAtMs } = snapshot;
      const isProtected =
        Math.max(this.#wallMs, this.#scene.cluster.plane.nowMs()) <
        markedAtMs + keepDeletedMs - clockLeadMsMax;
      if (isProtected && checked?.usedKeys.has(key)) this.#restore(snapshot, checked.folder);
    }
  }

  #checkListing(snapshot: Snapshot): void {
    const { findings } = this.#scene;
    const { id, keys, hasSucceeded, isDeletionRequested, markedAtMs } = snapshot;
    const folder = listedFolderOf(keys);
    snapshot.isListed = folder !== undefined;
    if (folder === undefined) {
      if (hasSucceeded && !isDeletionRequested) findings.add("listing", `${id} has disappeared`);
      return;
    }
    findings.expect(markedAtMs === Infinity, "listing", () => `${id} is back after its deletion`);
    if (folder !== snapshot.checked?.folder) this.#restore(snapshot, folder);
  }

  #restore(snapshot: Snapshot, folder: string): void {
    const { findings, coverage } = this.#scene;
    const reader = new SnapshotReader(this.#objects);
    try {
      const { head, indices } = reader.manifest(folder);
      for (const { uuid, shards, failures } of head.result === "FAILED" ? [] : indices) {
        if (head.result === "SUCCESS" && failures.length > 0) throw new Error("it lacks a shard");
        for (const stored of shards) this.#restoreShard(reader, head, uuid, stored);
      }
      if (head.isExtra) coverage.count(head.anchorOwners ? "anchor" : "extra snapshot");
      if (snapshot.checked !== undefined) coverage.count("second manifest");
      snapshot.checked = { head, indices, folder, usedKeys: reader.usedKeys };
      this.#model.manifests.set(folder, snapshot.checked);
    } catch (error) {
      findings.add("restorable", `${folder}: ${textOf(error)}`);
    }
  }

  #restoreShard(
    reader: SnapshotReader,
    { id, clusterUuid }: ManifestHead,
    indexUuid: string,
    stored: StoredShard,
  ): void {
    const { findings, coverage } = this.#scene;
    const { number, chain, docsCount } = stored;
    const shard = this.#model.shard(indexUuid, number);
    const mark = assertDefined(shard.find(stored.mark), "the shard has had the mark");
    const folder = chainFolder({ clusterUuid, indexUuid, shard: number, chain });
    const subject = `${id} at ${nameOf(mark)} in ${folder}`;
    const lines = reader.restore(folder, mark);
    findings.expect(lines.join() === linesAt(mark).join(), "documents", () => `${subject} differs`);
    findings.expect(lines.length === docsCount, "count", () => `${subject} has a wrong count`);
    const lacked = shard.lackedBy(mark, this.#snapshot(id).requestedAtMs);
    if (lacked !== undefined) findings.add("acknowledged", `${subject} lacks ${nameOf(lacked)}`);
    shard.commit(mark);
    coverage.count(founderOf(chain) === id ? "chain: new" : "chain: continued");
    if (stored.replaced) coverage.count("chain: replaced");
  }

  #snapshot(id: string): Snapshot {
    if (isAnchor({ id }) && !this.#snapshots.has(id))
      this.#snapshots.set(id, { id, requestedAtMs: 0, keys: new Set(), markedAtMs: Infinity });
    return assertDefined(this.#snapshots.get(id), "each snapshot has had a job");
  }
}

/** The time of the simulated masters gains 10 ms with each command. */
const clockLeadMsMax = 10_000;

/** The manifest with the highest rank counts, if it is complete and has no marker. */
export function listedFolderOf(keys: ReadonlySet<string>): string | undefined {
  const parsed = [...keys].flatMap((key) => parseSnapshotKey(key) ?? []);
  if (!parsed.every((one) => one.kind === "manifest")) return undefined;
  const [best] = parsed.sort(
    (a, b) => b.rank.epoch - a.rank.epoch || b.rank.version - a.rank.version,
  );
  return best && keys.has(manifestHeadKey(best.folder)) ? best.folder : undefined;
}
