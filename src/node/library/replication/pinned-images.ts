/**
 * The images that a primary sends to empty copies. Invariant: an image and its history are from the
 * same moment, and the log keeps all its entries until the image is released.
 */
import { crc32 } from "node:zlib";

import type { StoreImage } from "../engine.js";
import type { History } from "./history.js";
import { abandonedImageMs, abandonedImagesCountMax } from "./limits.js";
import { bufferOf, type ImagePart, wireHistory } from "./messages.js";
import type { ReplicaGroup } from "./replica-group.js";

interface Pin {
  /** Begins each cursor. No other image of any primary has the same one. */
  readonly name: string;
  readonly image: StoreImage;
  readonly history: History;
  /** Set once its receiver has left the group. */
  leftAtMs?: number | undefined;
}

export class PinnedImages {
  readonly #group: ReplicaGroup;
  readonly #runId: string;
  /** By the allocation ID of the receiver. */
  readonly #pins = new Map<string, Pin>();
  #pinsCount = 0;
  #isEnded = false;

  constructor(group: ReplicaGroup, runId: string) {
    this.#group = group;
    this.#runId = runId;
  }

  /** Infinity without an image. */
  get neededPosition(): number {
    return Math.min(...[...this.#pins.values()].map(({ history }) => history.floor.position));
  }

  /** Returns undefined if the copy must recover in another way. Writes continue meanwhile. */
  async partFor(id: string, kind: string, given: string): Promise<ImagePart | undefined> {
    const { log, deps } = this.#group;
    this.#takeOver(id, given);
    const pin = this.#pins.get(id) ?? (await log.exclusively(() => this.#pin(id, kind)));
    if (pin === undefined || this.#pins.get(id) !== pin) return undefined;
    const { name, image, history } = pin;
    const cursor = given.startsWith(name) ? given.slice(name.length) : "";
    const page = await log.use(async () => {
      try {
        return await image.read(cursor, 2 * deps.tuning.batchBytesTarget);
      } catch (error) {
        // After a release, the log can lack records without any damage.
        if (this.#pins.get(id) === pin) throw error;
        return undefined;
      }
    });
    if (page === undefined || this.#pins.get(id) !== pin) return undefined;
    return {
      history: wireHistory(history),
      bytes: bufferOf(page.bytes),
      checksum: crc32(page.bytes),
      is_first: cursor === "",
      next_cursor: page.cursor === undefined ? "" : name + page.cursor,
      total_bytes: image.totalBytes,
    };
  }

  release(id: string): void {
    this.#pins.get(id)?.image.release();
    this.#pins.delete(id);
  }

  /** Releases the images of the copies that no longer recover, and have not returned in time. */
  update(): void {
    const { copy, deps } = this.#group;
    const nowMs = deps.clock.monotonicMs();
    for (const [id, pin] of this.#pins) {
      const peer = copy.authority?.peers.find(({ allocationId }) => allocationId === id);
      pin.leftAtMs = peer === undefined ? (pin.leftAtMs ?? nowMs) : undefined;
      const isAbandoned = nowMs - (pin.leftAtMs ?? nowMs) >= abandonedImageMs;
      if (this.#isEnded || isAbandoned || peer?.inSync === true) this.release(id);
    }
    // Copies that keep failing must not collect images.
    const left = [...this.#pins].filter(([, { leftAtMs }]) => leftAtMs !== undefined);
    for (const [id] of left.slice(0, -abandonedImagesCountMax)) this.release(id);
  }

  end(): void {
    this.#isEnded = true;
    this.update();
  }

  /** After a crash of its node, a copy returns with its cursor and a new allocation ID. */
  #takeOver(id: string, cursor: string): void {
    const [oldId, pin] = [...this.#pins].find(([, { name }]) => cursor.startsWith(name)) ?? [];
    if (oldId === undefined || pin === undefined || oldId === id) return;
    this.release(id);
    this.#pins.delete(oldId);
    this.#pins.set(id, { ...pin, leftAtMs: undefined });
  }

  async #pin(id: string, kind: string): Promise<Pin | undefined> {
    const { log } = this.#group;
    const history = log.progress;
    if (this.#pins.has(id) || history.end.position === 0) return this.#pins.get(id);
    const image = await log.use(async (store) => store.pinImage?.(kind));
    if (image === undefined) return undefined;
    this.#pins.set(id, { name: `${this.#runId}/${(this.#pinsCount += 1)} `, image, history });
    this.update();
    return this.#pins.get(id);
  }
}
