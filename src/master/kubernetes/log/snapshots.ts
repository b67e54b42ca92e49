/**
 * Writes and reads snapshots on the Kubernetes API, and decides when the next one is due. A
 * snapshot contains the state at one position of the log, which is a ring of objects (log-ring.ts).
 */
import { gunzipSync, gzipSync } from "node:zlib";

import { Backoff } from "../../../common/base/backoff.js";
import type { Clock } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import { MasterError } from "../../../common/base/errors.js";
import { type ClusterPlace, customGroup, customPath } from "../client/paths.js";
import { failure, findObject, type NamedMetadata, saveObject } from "../client/requests.js";
import type { KubeApi, KubeBody, KubeCallOptions, KubeResponse } from "../client/types.js";
import { type Item, itemsOf } from "../../state/encoding/items.js";
import { hashed, type Machine, type MachineState } from "../../cluster/machine/machine.js";
import {
  buildMachineState,
  collectState,
  decodeItemLine,
  decodeMeta,
  encodeItemLine,
  encodeMeta,
  metaOf,
  type Pause,
} from "../../cluster/machine/machine-codec.js";
import {
  chunkTriesMax,
  logBytesMin,
  objectTextLengthMax,
  partTextChars,
  slowRetryMs,
  retryMs,
  snapshotCheckMs,
  snapshotRetryMs,
  unpackedBytesMax,
} from "../limits.js";
import type { ClusterState } from "../../../common/model/model.js";
import type { Logger } from "../../../common/base/log.js";
import { retryAfterMsOf } from "../client/retry-after.js";

export interface SnapshotPlace {
  readonly position: number;
  /** Position after which the log starts: 0, unless the log was rewritten or copied from Raft. */
  readonly base: number;
}

export interface Restored extends SnapshotPlace {
  /** Checksum of the batch at `position` (log-ring.ts), if the writer of the snapshot knew it. */
  readonly checksum?: number | undefined;
  readonly state: MachineState;
}

/**
 * Content of the pointer object, which names the newest snapshot. `data` is a {@link Head} as JSON.
 * The objects that hold the snapshot (chunks) use this type too, but have only `position` and
 * `data`, which is then a text from {@link textsOf}.
 */
interface Pointer {
  readonly position: number;
  readonly chunks: number;
  readonly writer: string;
  readonly data: string;
}

interface Head {
  readonly logIndex: number;
  readonly term: number;
  /** Absent = 0. */
  readonly base?: number;
  readonly checksum?: number;
  readonly meta: string;
}

export interface SnapshotsDeps {
  readonly kube: KubeApi;
  readonly clock: Pick<Clock, "after">;
  readonly pause: Pause;
  /** Part of the names of chunks, so that members that save the same position do not collide. */
  readonly writer: string;
  /** Waits until this many bytes may be written. */
  readonly beforeBytes: (count: number) => Promise<void>;
}

/**
 * A snapshot consists of immutable chunks. A pointer object names the newest snapshot, and is
 * updated by compare-and-swap and only to newer positions. Chunks are deleted only after the
 * pointer names a newer snapshot. So a writer that has lost its leadership can do no harm.
 * Positions up to the newest snapshot may be overwritten in the log.
 */
export class Snapshots {
  readonly #deps: SnapshotsDeps;
  readonly #path: string;
  readonly #cluster: string;
  readonly #options: KubeCallOptions;

  constructor(deps: SnapshotsDeps, options: ClusterPlace) {
    this.#deps = deps;
    this.#path = customPath(options.namespace, "quidditchsnapshots");
    this.#cluster = options.cluster;
    // Chunks are large.
    this.#options = { timeoutMs: 5 * options.requestTimeoutMs };
  }

  async newest(): Promise<SnapshotPlace | undefined> {
    const named = (await this.#readPointer())?.named;
    return named && { position: named.position, base: headOf(named).base ?? 0 };
  }

  /** Position of the newest snapshot, or 0 if there is none or one of its chunks was deleted. */
  async wholePosition(): Promise<number> {
    for (;;) {
      const named = (await this.#readPointer())?.named;
      if (named === undefined) return 0;
      if (await this.#hasAllChunks(named)) return named.position;
      if ((await this.newest())?.position === named.position) return 0;
    }
  }

  async #hasAllChunks(named: Pointer): Promise<boolean> {
    for (let chunk = 0; chunk < named.chunks; chunk += 1) {
      const found = await this.#find(this.#chunkName(named, chunk), { metadataOf: "object" });
      if (found === undefined) return false;
    }
    return true;
  }

  /**
   * Reads the newest snapshot if it is newer than `afterPosition`.
   *
   * @throws MasterError `corrupt` if its content is invalid.
   */
  async load(afterPosition: number): Promise<Restored | undefined> {
    for (;;) {
      const named = (await this.#readPointer())?.named;
      if (named === undefined || named.position <= afterPosition) return undefined;
      const state = await this.#read(named);
      const { position } = named;
      const { base = 0, checksum } = headOf(named);
      if (state !== undefined) return { position, base, checksum, state };
      // A chunk is missing. Either a newer snapshot has replaced this one, or it is damaged.
      if ((await this.newest())?.position === position) {
        throw unusable(position, "a part of it was deleted");
      }
    }
  }

  /**
   * Writes a snapshot unless there is a newer one. Returns the position of the newest one and the
   * number of written bytes. `beforePublish` runs directly before the write that makes the snapshot
   * visible, and may throw to prevent that write.
   */
  async save(
    snapshot: Restored,
    beforePublish?: () => void,
  ): Promise<{ position: number; bytes: number }> {
    const { position, base, checksum, state } = snapshot;
    const { logIndex, term } = state;
    const { writer, pause, beforeBytes } = this.#deps;
    // This is the first `await`, because after newer entries have been applied, reading the hash of
    // this state would need a recomputation.
    await hashed(state);
    const head: Head = {
      logIndex,
      term,
      ...(base > 0 && { base }),
      ...(checksum !== undefined && { checksum }),
      meta: encodeMeta(metaOf(state, state.cluster.clusterUuid)),
    };
    let chunks = 0;
    let bytes = 0;
    for await (const data of textsOf(state.cluster, pause)) {
      await beforeBytes(data.length);
      const name = this.#chunkName({ position, writer }, chunks);
      const response = await this.#sendChunk(name, { position, data });
      // 409 means that the chunk exists from an earlier attempt whose response was lost.
      if (response.status !== 201 && response.status !== 409) throw failure(response);
      chunks += 1;
      bytes += data.length;
    }
    const named = { position, chunks, writer, data: JSON.stringify(head) };
    const newest = await this.#updatePointer(named, beforePublish);
    await this.#deleteOldChunks(newest);
    return { position: newest.position, bytes };
  }

  /**
   * Retries a chunk after HTTP 429, because a large snapshot would otherwise never be completed.
   */
  async #sendChunk(name: string, spec: Partial<Pointer>): Promise<KubeResponse> {
    for (let triesCount = 1; ; triesCount += 1) {
      const response = await this.#send({ name }, spec);
      if (response.status !== 429 || triesCount === chunkTriesMax) return response;
      await pause(this.#deps.clock, response.retryAfterMs);
    }
  }

  /**
   * Updates the pointer object to this snapshot, unless a newer one exists. Returns the newest one.
   */
  async #updatePointer(named: Pointer, beforePublish?: () => void): Promise<Pointer> {
    for (;;) {
      const before = await this.#readPointer();
      if (before !== undefined && before.named.position > named.position) return before.named;
      const isSame = before?.named.position === named.position;
      if (isSame && (await this.#hasAllChunks(before.named))) return before.named;
      const metadata = {
        name: this.#cluster,
        ...(before !== undefined && { resourceVersion: before.resourceVersion }),
      };
      beforePublish?.();
      const response = await this.#send(metadata, named);
      if (response.status === 200 || response.status === 201) return named;
      if (response.status !== 409) throw failure(response);
    }
  }

  /** Deletes the chunks of older snapshots, including incomplete ones. */
  async #deleteOldChunks(newest: Pointer): Promise<void> {
    const { kube } = this.#deps;
    for (let next = ""; ;) {
      const path = `${this.#path}?limit=500&continue=${encodeURIComponent(next)}`;
      const response = await kube.call("GET", path, { ...this.#options, metadataOf: "list" });
      // The list expired while it was read. The remaining chunks are deleted after the next
      // snapshot.
      if (response.status === 410) return;
      if (response.status !== 200) throw failure(response);
      const names = (response.body.items ?? []).map(({ metadata }) => metadata?.name ?? "");
      for (const name of names.filter((one) => this.#isOutdated(one, newest))) {
        await kube.call("DELETE", `${this.#path}/${name}`, this.#options);
      }
      next = response.body.metadata?.continue ?? "";
      if (next === "") return;
    }
  }

  #isOutdated(name: string, { position, writer }: Pointer): boolean {
    if (!name.startsWith(`${this.#cluster}-`)) return false;
    const parts = /^(\d+)-(\d+)-\d+$/.exec(name.slice(this.#cluster.length + 1));
    if (parts === null) return false;
    const at = Number(parts[1]);
    return at < position || (at === position && parts[2] !== writer);
  }

  async #read(named: Pointer): Promise<MachineState | undefined> {
    const { position } = named;
    const { logIndex, term, meta: text } = headOf(named);
    const meta = decodeMeta(text, []);
    if (meta === undefined) throw unusable(position, "this release cannot read its metadata");
    const progress = { isWhole: true };
    const gathered = await collectState(
      { pages: () => this.#pages(named, progress) },
      this.#deps.pause,
    );
    if (!progress.isWhole) return undefined;
    const state = buildMachineState({ logIndex, term }, meta, gathered);
    if (typeof state === "string") throw unusable(position, state);
    return state;
  }

  async *#pages(
    named: Pointer,
    progress: { isWhole: boolean },
  ): AsyncGenerator<readonly Item[], undefined> {
    for (let chunk = 0; chunk < named.chunks; chunk += 1) {
      const found = await this.#find(this.#chunkName(named, chunk));
      if (found === undefined) {
        progress.isWhole = false;
        return undefined;
      }
      yield* pagesOf((found.spec as Pointer).data);
    }
    return undefined;
  }

  async #readPointer(): Promise<
    { readonly named: Pointer; readonly resourceVersion: string } | undefined
  > {
    const found = await this.#find(this.#cluster);
    if (found === undefined) return undefined;
    return { named: found.spec as Pointer, resourceVersion: found.metadata?.resourceVersion ?? "" };
  }

  #find(name: string, options?: Partial<KubeCallOptions>): Promise<KubeBody | undefined> {
    return findObject(this.#deps.kube, `${this.#path}/${name}`, { ...this.#options, ...options });
  }

  #send(metadata: NamedMetadata, spec: Partial<Pointer>): Promise<KubeResponse> {
    const body = { apiVersion: customGroup, kind: "QuidditchSnapshot", metadata, spec };
    return saveObject(this.#deps.kube, this.#path, body, this.#options);
  }

  #chunkName({ position, writer }: Pick<Pointer, "position" | "writer">, chunk: number): string {
    return `${this.#cluster}-${String(position)}-${writer}-${String(chunk)}`;
  }
}

function headOf({ position, data }: Pointer): Head {
  try {
    return JSON.parse(data) as Head;
  } catch {
    throw unusable(position, "its metadata cannot be read");
  }
}

function unusable(position: number, why: string): MasterError {
  const text = `the snapshot of position ${String(position)} cannot be used: ${why}`;
  return new MasterError("corrupt", text);
}

/**
 * Encodes a state as texts that each fit into one object. A text consists of compressed parts,
 * separated by dots. Compressing or decompressing one part takes only a few milliseconds.
 */
export async function* textsOf(state: ClusterState, pause: Pause): AsyncGenerator<string, void> {
  let parts: string[] = [];
  let length = 0;
  for (const text of linesOf(state)) {
    const part = gzipSync(text, { level: 1 }).toString("base64");
    if (part.length > objectTextLengthMax) throw tooLarge(part.length);
    if (length + part.length > objectTextLengthMax) {
      yield parts.join(".");
      parts = [];
      length = 0;
    }
    parts.push(part);
    length += part.length + 1;
    await pause();
  }
  yield parts.join(".");
}

function* linesOf(state: ClusterState): Generator<string, void> {
  let text = "";
  for (const item of itemsOf(state)) {
    text += encodeItemLine(item);
    if (text.length < partTextChars) continue;
    yield text;
    text = "";
  }
  if (text !== "") yield text;
}

/** @throws MasterError `corrupt`. */
export function* pagesOf(text: string): Generator<readonly Item[], void> {
  for (const part of text.split(".")) {
    yield unpacked(part)
      .split("\n")
      .filter((line) => line !== "")
      .map(itemOf);
  }
}

function unpacked(part: string): string {
  try {
    const bytes = gunzipSync(Buffer.from(part, "base64"), { maxOutputLength: unpackedBytesMax });
    return bytes.toString("utf8");
  } catch {
    throw new MasterError("corrupt", "a part of the snapshot cannot be decompressed");
  }
}

function itemOf(line: string): Item {
  const item = decodeItemLine(line);
  if (item === undefined) throw new MasterError("corrupt", "a line of the snapshot is not an item");
  return item;
}

function tooLarge(length: number): MasterError {
  const text = `one record of the state has ${String(length)} bytes after compression`;
  return new MasterError(
    "limit_exceeded",
    `${text}; the maximum is ${String(objectTextLengthMax)}`,
  );
}

interface SnapshotKeeperDeps {
  readonly snapshots: Pick<Snapshots, "wholePosition" | "save">;
  readonly machine: Machine;
  readonly ringSize: number;
  readonly place: () => Omit<Restored, "state">;
  readonly leads: () => boolean;
  /** Called when everything up to `floor` is covered by a snapshot. */
  readonly onSaved: (floor: number) => void;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onFatal: (error: unknown) => void;
}

/**
 * Decides when to write a snapshot, and which part of the ring may be overwritten. The leader
 * writes one when half of the ring is newer than the last snapshot, or when the log since then is
 * larger than both that snapshot and `logBytesMin`. If the ring is full, so that the next write
 * would overwrite a position that no snapshot covers, a snapshot is urgent and any member writes
 * one.
 */
export class SnapshotKeeper {
  readonly #deps: SnapshotKeeperDeps;
  /** Last position that is covered by a known snapshot. */
  #floor = 0;
  /** Size of the batches in the log after `#floor`. */
  #logBytes = 0;
  #snapshotBytes = 0;
  /** True from the deletion of the newest snapshot until another one is known. */
  #isMissing = false;
  #saving: Promise<void> | undefined;
  #retryAtMs = Number.NEGATIVE_INFINITY;
  #nextCheckMs = Number.NEGATIVE_INFINITY;
  /** Delay after a failed snapshot while the ring is full. */
  readonly #urgentBackoff = new Backoff({ minMs: retryMs, maxMs: slowRetryMs });

  constructor(deps: SnapshotKeeperDeps) {
    this.#deps = deps;
  }

  get isUrgent(): boolean {
    return !this.#hasRoom(this.#deps.place().position + 1);
  }

  onPosition(textLength: number): void {
    this.#logBytes += textLength;
    if (this.#saving !== undefined || !this.#isDue() || !this.#deps.leads()) return;
    if (this.#deps.clock.monotonicMs() < this.#retryAtMs) return;
    this.#save().catch(this.#onFailure);
  }

  /** Called about once per second. Writes a new snapshot if the newest one was deleted. */
  onTick(): void {
    const nowMs = this.#deps.clock.monotonicMs();
    const expectsSnapshot = this.#floor > 0 || this.#isMissing;
    if (!expectsSnapshot || nowMs < this.#nextCheckMs || !this.#deps.leads()) return;
    this.#nextCheckMs = nowMs + snapshotCheckMs;
    this.#replaceDeleted().catch(this.#onFailure);
  }

  onRestored(position: number): void {
    this.#floor = position;
    this.#logBytes = 0;
  }

  /**
   * Returns undefined if the position may be written. Otherwise writes a snapshot, and returns a
   * promise that resolves when the caller should check again.
   */
  awaitSpace(position: number): Promise<void> | undefined {
    return this.#hasRoom(position) ? undefined : this.#freeSpace(position);
  }

  async #freeSpace(position: number): Promise<void> {
    let delayMs = retryMs;
    try {
      await this.#save();
      this.#urgentBackoff.reset();
    } catch (thrown) {
      this.#onFailure(thrown);
      delayMs = this.#urgentBackoff.nextMs();
    }
    // The ring can still be full, because the snapshot may have failed or may cover too little.
    if (!this.#hasRoom(position)) {
      await pause(this.#deps.clock, delayMs);
    }
  }

  async #replaceDeleted(): Promise<void> {
    const position = await this.#deps.snapshots.wholePosition();
    if (!this.#isMissing && position >= this.#floor) return;
    this.#floor = Math.min(this.#floor, position);
    this.#isMissing = true;
    await this.#save();
  }

  #hasRoom(position: number): boolean {
    return position - this.#deps.ringSize <= this.#floor;
  }

  #isDue(): boolean {
    const { ringSize, place } = this.#deps;
    const isHalfFull = place().position - this.#floor >= ringSize / 2;
    const isLarge = this.#logBytes > Math.max(logBytesMin, this.#snapshotBytes);
    return this.#isMissing || isHalfFull || isLarge;
  }

  #save(): Promise<void> {
    this.#saving ??= this.#write().finally(() => {
      this.#saving = undefined;
    });
    return this.#saving;
  }

  async #write(): Promise<void> {
    const { snapshots, machine, place, logger, clock } = this.#deps;
    await this.#noteNewest();
    if (!this.#isDue() && !this.isUrgent) return;
    const beganMs = clock.monotonicMs();
    const bytesBefore = this.#logBytes;
    const at = place();
    const { position, bytes } = await snapshots.save({
      position: at.position,
      base: at.base,
      checksum: at.checksum,
      state: machine.state,
    });
    this.#floor = Math.max(this.#floor, position);
    this.#isMissing = false;
    this.#deps.onSaved(this.#floor);
    this.#logBytes -= bytesBefore;
    this.#snapshotBytes = bytes;
    const tookMs = Math.round(clock.monotonicMs() - beganMs);
    logger.info({ event: "snapshot-written", position, bytes, tookMs }, "wrote a state snapshot");
  }

  async #noteNewest(): Promise<void> {
    const position = await this.#deps.snapshots.wholePosition();
    if (position <= this.#floor) return;
    this.#floor = position;
    this.#isMissing = false;
    this.#logBytes = 0;
  }

  readonly #onFailure = (thrown: unknown): void => {
    const { clock, logger, onFatal } = this.#deps;
    const { code, message } = MasterError.from(thrown);
    if (code === "internal") onFatal(thrown);
    this.#retryAtMs = clock.monotonicMs() + Math.max(snapshotRetryMs, retryAfterMsOf(thrown));
    logger.warn({ event: "snapshot-failed", code }, message);
  };
}
