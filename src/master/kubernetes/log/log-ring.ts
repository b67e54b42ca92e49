/**
 * The log on the Kubernetes API: a ring of objects (slots). A position of this log holds one batch
 * of entries. Position p is stored in the object with number p mod size (its place), and replaces
 * position p - size. Each write names the `resourceVersion` that the writer has read, so exactly
 * one of several writers gets a position, however late their requests arrive. No object is ever
 * deleted: a delayed old request could create a deleted object again, with outdated content.
 *
 * Users can still delete objects or restore etcd, and then two masters can write the same position.
 * So an object names the checksum of the position before it, and a reader never combines the two.
 * It also names the object of the next position, so that its deletion is detected
 * (log-reservations.ts).
 */
import { pause } from "../../../common/host/pause.js";
import { crc32, gunzipSync, gzipSync } from "node:zlib";

import { assert } from "../../../common/base/assert.js";
import { MasterError } from "../../../common/base/errors.js";
import { type ClusterPlace, customGroup, customPath } from "../client/paths.js";
import { failure, saveObject } from "../client/requests.js";
import type { KubeApi, KubeBody, KubeResponse } from "../client/types.js";
import {
  averageTextLengthMax,
  emptiedTextLengthMin,
  emptyingPauseMs,
  listedNamesCount,
  listedObjectsCount,
  objectTextLengthMax,
  unpackedBytesMax,
} from "../limits.js";
import type { Clock } from "../../../common/base/clock.js";

/** The object that must hold the next position, as it was before that position was written. */
export interface NextObject {
  /** Differs for an object that was deleted and created again. */
  readonly uid: string;
  readonly resourceVersion: string;
}

export interface SlotLinks {
  /** {@link checksumOf} the position before. Absent if the writer did not know or record it. */
  readonly previous?: number | undefined;
  readonly next?: NextObject | undefined;
}

export interface Slot extends SlotLinks {
  /** 0 for a reserved object that was never written. */
  readonly position: number;
  /**
   * A batch of entries; see {@link encodeBatch}. Empty if {@link RingCleaner} removed the batch.
   */
  readonly data: string;
  readonly resourceVersion: string;
}

export interface StoredSlot extends Slot {
  readonly uid: string;
  /** Number of the object in the ring. */
  readonly place: number;
}

export type WriteResult =
  | { readonly kind: "written"; readonly resourceVersion: string; readonly uid: string }
  /** Another write came first: the object has another `resourceVersion` now, or already exists. */
  | { readonly kind: "taken" }
  /** The object, its kind or its namespace does not exist. */
  | { readonly kind: "gone"; readonly why: string }
  | { readonly kind: "refused"; readonly why: string; readonly retryAfterMs: number };

export interface RingSink {
  onSlot(slot: Slot): void;
  onDeleted(slot: StoredSlot): void;
  /** `why` is the HTTP status of an error, or a description. */
  onEnd(why: number | string, retryAfterMs: number): void;
}

export interface RingOptions extends ClusterPlace {
  readonly ringSize: number;
}

const placeDigits = 4;
const previousAnnotation = "quidditch.io/previous";
const nextAnnotation = "quidditch.io/next";
/** The schema allows no lower position. The real position 1 is small, so it is never emptied. */
const reservedSpec = { position: 1, data: "" } as const;
/** Messages in responses with status 500 which prove that etcd has rejected the object. */
const etcdRefusals = /request is too large|database space exceeded/;

export class LogRing {
  readonly size: number;
  readonly #kube: KubeApi;
  readonly #path: string;
  readonly #prefix: string;
  readonly #timeoutMs: number;

  constructor(kube: KubeApi, options: RingOptions) {
    assert(options.ringSize <= 10 ** placeDigits, "a ring index has at most four digits");
    this.#kube = kube;
    this.#path = customPath(options.namespace, "quidditchlogs");
    this.#prefix = `${options.cluster}-`;
    this.size = options.ringSize;
    this.#timeoutMs = options.requestTimeoutMs;
  }

  placeOf(position: number): number {
    return position % this.size;
  }

  /**
   * Reads the object for `position`, which may hold an older or newer position. Returns undefined
   * if the object does not exist.
   */
  async get(position: number): Promise<StoredSlot | undefined> {
    const response = await this.#read(`${this.#path}/${this.#nameOf(position)}`, "object");
    if (response.status === 404) return undefined;
    return slotOf(response.body);
  }

  async versionOf(position: number): Promise<string | undefined> {
    const path = `${this.#path}/${this.#nameOf(position)}`;
    const response = await this.#read(path, "object", true);
    return response.status === 404 ? undefined : response.body.metadata?.resourceVersion;
  }

  /** Returns the current `resourceVersion` of the collection, from which a watch can start. */
  async now(): Promise<string> {
    const response = await this.#read(`${this.#path}?limit=1`, "list", true);
    return response.body.metadata?.resourceVersion ?? "";
  }

  /** Reads the first object that exists after the one for `position`, in the order of the ring. */
  async firstAfter(position: number): Promise<Slot | undefined> {
    const start = this.placeOf(position);
    let nearest = this.size;
    for await (const object of this.#objects(true)) {
      const place = placeIn(object);
      if (place !== start) nearest = Math.min(nearest, (place - start + this.size) % this.size);
    }
    return nearest === this.size ? undefined : this.get(position + nearest);
  }

  /** Yields all objects as they were at one moment, in no particular order. */
  async *list(): AsyncGenerator<StoredSlot, void> {
    for await (const object of this.#objects(false)) yield slotOf(object);
  }

  async *#objects(metaOnly: boolean): AsyncGenerator<KubeBody, void> {
    const limit = metaOnly ? listedNamesCount : listedObjectsCount;
    // A page can have many large objects.
    const options = {
      timeoutMs: 5 * this.#timeoutMs,
      ...(metaOnly && { metadataOf: "list" as const }),
    };
    for (let next = ""; ;) {
      const query = `limit=${String(limit)}&continue=${encodeURIComponent(next)}`;
      const response = await this.#kube.call("GET", `${this.#path}?${query}`, options);
      if (response.status !== 200) throw failure(response);
      yield* (response.body.items ?? []).filter((object) => this.#isOurs(object));
      next = response.body.metadata?.continue ?? "";
      if (next === "") return;
    }
  }

  /**
   * Writes `position` if its object still has the `resourceVersion` `over`. Without `over`, creates
   * the object.
   *
   * @throws MasterError `no_leader` if the result is unknown.
   */
  async put(
    position: number,
    data: string,
    over: string | undefined,
    links: SlotLinks = {},
  ): Promise<WriteResult> {
    assert(data.length <= objectTextLengthMax, "an object of the log fits into etcd");
    return this.#write(this.#nameOf(position), { position, data }, over, links);
  }

  /**
   * Creates the object for `position`, unless it exists. Returns undefined if that position or a
   * later one was written to it.
   *
   * @throws MasterError `no_leader`.
   */
  async reserve(position: number): Promise<NextObject | undefined> {
    const response = await this.#write(this.#nameOf(position), reservedSpec, undefined, {});
    if (response.kind === "gone" || response.kind === "refused") throw rejectedError(response);
    const found =
      response.kind === "taken" ? await this.get(position) : { ...response, position: 0 };
    if (found === undefined) {
      throw new MasterError("no_leader", "an object of the log was deleted during a write");
    }
    const { uid, resourceVersion } = found;
    return found.position < position ? { uid, resourceVersion } : undefined;
  }

  async #write(
    name: string,
    spec: Pick<Slot, "position" | "data">,
    over: string | undefined,
    links: SlotLinks,
  ): Promise<WriteResult> {
    const annotations = annotationsOf(links);
    const metadata = {
      name,
      ...(over !== undefined && { resourceVersion: over }),
      ...(Object.keys(annotations).length > 0 && { annotations }),
    };
    const object = { apiVersion: customGroup, kind: "QuidditchLog", metadata, spec };
    const options = { timeoutMs: this.#timeoutMs };
    const response = await saveObject(this.#kube, this.#path, object, options);
    const { status, body, retryAfterMs } = response;
    if (status === 200 || status === 201) {
      const { resourceVersion = "", uid = "" } = body.metadata ?? {};
      return { kind: "written", resourceVersion, uid };
    }
    if (status === 409) return { kind: "taken" };
    const why = `${String(status)}: ${body.message ?? "no reason was given"}`;
    if (status === 404) return { kind: "gone", why };
    if (status < 500 || etcdRefusals.test(why)) return { kind: "refused", why, retryAfterMs };
    // The write may have taken effect despite this response.
    throw failure(response);
  }

  watch(resourceVersion: string, sink: RingSink): () => void {
    return this.#kube.watch(this.#path, resourceVersion, {
      onObject: (object, isDeleted) => {
        if (!this.#isOurs(object)) return;
        const slot = slotOf(object);
        if (isDeleted) sink.onDeleted(slot);
        else sink.onSlot(slot);
      },
      onEnd: (why, retryAfterMs = 0) => {
        sink.onEnd(why, retryAfterMs);
      },
    });
  }

  async #read(path: string, kind: "object" | "list", metaOnly = false): Promise<KubeResponse> {
    const reduction = metaOnly ? { metadataOf: kind } : {};
    const response = await this.#kube.call("GET", path, {
      timeoutMs: this.#timeoutMs,
      ...reduction,
    });
    if (response.status === 200 || (response.status === 404 && kind === "object")) return response;
    throw failure(response);
  }

  #nameOf(position: number): string {
    return this.#prefix + String(this.placeOf(position)).padStart(placeDigits, "0");
  }

  /** Another cluster may have its log in the same namespace. */
  #isOurs({ metadata }: KubeBody): boolean {
    const name = metadata?.name ?? "";
    return name.startsWith(this.#prefix) && /^\d{4}$/.test(name.slice(this.#prefix.length));
  }
}

export function rejectedError(rejected: {
  readonly why: string;
  readonly retryAfterMs?: number;
}): MasterError {
  const { why, retryAfterMs = 0 } = rejected;
  const text = `the Kubernetes API rejected a write to the log: ${why}`;
  return new MasterError("no_leader", text, { retryAfterMs });
}

function slotOf(object: KubeBody): StoredSlot {
  const { position, data } = object.spec as Pick<Slot, "position" | "data">;
  const { resourceVersion = "", uid = "", annotations = {} } = object.metadata ?? {};
  const isReserved = position === reservedSpec.position && data === reservedSpec.data;
  const content = { position: isReserved ? 0 : position, data };
  return { ...content, ...linksIn(annotations), resourceVersion, uid, place: placeIn(object) };
}

function placeIn({ metadata }: KubeBody): number {
  return Number(metadata?.name?.slice(-placeDigits));
}

function annotationsOf({ previous, next }: SlotLinks): Record<string, string> {
  return {
    ...(previous !== undefined && { [previousAnnotation]: String(previous) }),
    ...(next !== undefined && { [nextAnnotation]: `${next.uid} ${next.resourceVersion}` }),
  };
}

function linksIn(annotations: Readonly<Record<string, string | undefined>>): SlotLinks {
  const previous = annotations[previousAnnotation];
  const [uid, resourceVersion = ""] = annotations[nextAnnotation]?.split(" ") ?? [];
  return {
    ...(previous !== undefined && { previous: Number(previous) }),
    ...(uid !== undefined && { next: { uid, resourceVersion } }),
  };
}

/** Identifies the batch of a position. Each entry has a random UUID, so batches never repeat. */
export function checksumOf(data: string): number {
  return crc32(data);
}

const lengthBytes = 4;

/** Joins the entries, each preceded by its length, and encodes them with gzip and base64. */
export function encodeBatch(entries: readonly Uint8Array[]): string {
  assert(entries.length > 0, "a batch is never empty");
  const parts = entries.flatMap((bytes) => {
    const length = Buffer.allocUnsafe(lengthBytes);
    length.writeUInt32BE(bytes.length);
    return [length, bytes];
  });
  return gzipSync(Buffer.concat(parts), { level: 1 }).toString("base64");
}

export function decodeBatch(text: string): readonly Uint8Array[] | undefined {
  let bytes: Buffer;
  try {
    bytes = gunzipSync(Buffer.from(text, "base64"), { maxOutputLength: unpackedBytesMax });
  } catch {
    return undefined;
  }
  const entries: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    if (at + lengthBytes > bytes.length) return undefined;
    const end = at + lengthBytes + bytes.readUInt32BE(at);
    if (end > bytes.length) return undefined;
    entries.push(bytes.subarray(at + lengthBytes, end));
    at = end;
  }
  return entries.length === 0 ? undefined : entries;
}

interface RingCleanerDeps {
  readonly ring: LogRing;
  readonly versionOf: (position: number) => string | undefined;
  readonly namesNext: (position: number) => boolean;
  readonly clock: Clock;
  readonly leads: () => boolean;
}

interface LargeObject {
  readonly position: number;
  readonly textLength: number;
}

/**
 * Keeps the log small, because etcd is shared. Each object keeps its text (the encoded batch) until
 * its place in the ring is reused, so after days of large batches, the log could have gigabytes.
 * The leader empties the largest objects that are covered by a snapshot. An emptied object keeps
 * its `position` field, so that no writer mistakes it for unused.
 */
export class RingCleaner {
  readonly #deps: RingCleanerDeps;
  /** Large objects that this process has seen, by place. */
  readonly #large = new Map<number, LargeObject>();
  #largeTextLength = 0;

  constructor(deps: RingCleanerDeps) {
    this.#deps = deps;
  }

  onPosition(position: number, textLength: number): void {
    const place = this.#deps.ring.placeOf(position);
    this.#forget(place);
    if (textLength < emptiedTextLengthMin) return;
    this.#large.set(place, { position, textLength });
    this.#largeTextLength += textLength;
  }

  /**
   * `floor` is the last position that a snapshot covers, so later objects stay unchanged. So does
   * the object of `floor` if it may name the next object.
   */
  async clean(floor: number): Promise<void> {
    const { ring, versionOf, clock, leads } = this.#deps;
    const textMax = averageTextLengthMax * ring.size;
    if (this.#largeTextLength <= textMax) return;
    const last = this.#deps.namesNext(floor) ? floor - 1 : floor;
    const covered = [...this.#large.values()].filter(({ position }) => position <= last);
    for (const { position } of covered.sort((a, b) => b.textLength - a.textLength)) {
      const place = ring.placeOf(position);
      if (this.#largeTextLength <= textMax / 2 || !leads()) return;
      // Undefined if the object was reused or its version is unknown.
      const version = versionOf(position);
      const response = version === undefined ? undefined : await ring.put(position, "", version);
      // If the update was rejected, the object stays in `#large`, for a retry after the next
      // snapshot.
      const isRejected = response?.kind === "refused";
      if (!isRejected && this.#large.get(place)?.position === position) this.#forget(place);
      await pause(clock, emptyingPauseMs);
    }
  }

  #forget(place: number): void {
    this.#largeTextLength -= this.#large.get(place)?.textLength ?? 0;
    this.#large.delete(place);
  }
}
