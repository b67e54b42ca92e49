/**
 * The log on the API server. An entry is committed as soon as it is stored, so the reference
 * applies it then. Checks that positions are consecutive, and that only entries in a snapshot are
 * overwritten.
 */
import { decodeBatch } from "../../../src/master/kubernetes/log/log-ring.js";
import type { ObjectEvent } from "../../support/kubernetes/collection.js";
import type { Reference } from "../reference.js";
import type { Coverage, Findings } from "../violation.js";

export class StoredLog {
  readonly #ringSize: number;
  readonly #reference: Reference;
  readonly #findings: Findings;
  readonly #coverage: Coverage;
  /** Number of entries up to each position. */
  readonly #logIndices: number[] = [0];
  #snapshotPosition = 0;

  constructor(
    ringSize: number,
    deps: {
      readonly reference: Reference;
      readonly findings: Findings;
      readonly coverage: Coverage;
    },
  ) {
    this.#ringSize = ringSize;
    this.#reference = deps.reference;
    this.#findings = deps.findings;
    this.#coverage = deps.coverage;
  }

  get lastPosition(): number {
    return this.#logIndices.length - 1;
  }

  /**
   * Returns the hash of the committed state at a position, or undefined if it was never written.
   */
  hashAt(position: number): string | undefined {
    const logIndex = this.#logIndices[position];
    return logIndex === undefined ? undefined : this.#reference.hashAt(logIndex);
  }

  /** Called when the server has stored or deleted an object. */
  onStored({ path, type, object }: ObjectEvent): void {
    const spec = (object.spec ?? {}) as { readonly position?: number; readonly chunks?: number };
    if (path.endsWith("/quidditchsnapshots") && spec.chunks !== undefined) {
      this.#coverage.count("snapshot named");
      this.#snapshotPosition = spec.position ?? 0;
    }
    if (!path.endsWith("/quidditchlogs")) return;
    const { position = 0, data } = spec as { readonly position?: number; readonly data: string };
    this.#findings.expect(type !== "DELETED", "log order", () => {
      return `position ${String(position)} was deleted`;
    });
    if (type === "ADDED" && data === "") this.#coverage.count("object reserved");
    else if (data === "") this.#empty(position);
    else this.#append(position, data);
  }

  /** Called when a master drops the entries of a position to save space. */
  #empty(position: number): void {
    this.#coverage.count("place emptied");
    this.#findings.expect(position <= this.#snapshotPosition, "log floor", () => {
      return `position ${String(position)} was emptied before it was in a snapshot`;
    });
  }

  #append(position: number, data: string): void {
    const last = this.lastPosition;
    if (position !== last + 1) {
      const text = `position ${String(position)} was written after ${String(last)}`;
      this.#findings.add("log order", text);
      return;
    }
    const over = position - this.#ringSize;
    if (over > 0) this.#coverage.count("place written over");
    this.#findings.expect(over <= this.#snapshotPosition, "log floor", () => {
      const newest = String(this.#snapshotPosition);
      return `position ${String(over)} was written over, the newest snapshot has ${newest}`;
    });
    let logIndex = this.#logIndices[last] ?? 0;
    for (const entry of decodeBatch(data) ?? []) {
      logIndex += 1;
      this.#reference.note({ logIndex, term: 0, kind: "normal", data: entry });
      this.#reference.commit(logIndex, 0);
    }
    this.#logIndices.push(logIndex);
  }
}
