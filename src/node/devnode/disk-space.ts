/**
 * Simulates the disk of the reference data node (quidditch-devnode): its size, the space that
 * copies and other files use, and the errors of a full disk. The real files are not affected.
 */
import { ownValue } from "../../common/base/own-value.js";
import { DiskFullError } from "../library/call-error.js";
import type { ShardRecord } from "../library/copies/controlled-copy.js";
import type { PaceRules, SimulatedHardware } from "./simulated-hardware.js";
import type { FaultGate } from "./faults.js";
import type { ShardCopy } from "./shard-copy.js";
import type { ShardRegistry } from "./shard-registry.js";

export class DiskSpace {
  readonly #equipment: SimulatedHardware;
  readonly #gate: FaultGate;
  readonly #registry: ShardRegistry;

  constructor(equipment: SimulatedHardware, gate: FaultGate, registry: ShardRegistry) {
    this.#equipment = equipment;
    this.#gate = gate;
    this.#registry = registry;
  }

  /** Size of the simulated disk, or 0 if the node reports its real disk instead. */
  get totalBytes(): number {
    return this.#equipment.diskBytes;
  }

  get usedBytes(): number {
    const ballastBytes = this.#gate.faults.ballastBytes ?? this.#equipment.ballastBytes;
    return this.#registry.all().reduce((sum, copy) => sum + this.bytesOf(copy), ballastBytes);
  }

  /** Returns the simulated size of a copy, which grows during a slow recovery. */
  bytesOf(copy: ShardCopy): number {
    const documentsBytes = copy.readable ? copy.documents.sizeBytes : 0;
    const share = copy.pace?.share ?? 1;
    return documentsBytes + Math.floor(this.#extraBytes(copy.record) * share);
  }

  rulesOf(copy: ShardCopy): PaceRules {
    const { faults } = this.#gate;
    return {
      minMs: faults.recoveryMs ?? this.#equipment.recoveryMs,
      bytesPerSec: faults.recoveryBytesPerSec ?? this.#equipment.recoveryBytesPerSec,
      extraBytes: this.#extraBytes(copy.record),
      failPercent: faults.failRecoveryPercent,
    };
  }

  /** @throws DiskFullError if there is no space for a new copy without documents. */
  mustFitCopy(record: ShardRecord): void {
    this.mustFit(this.#extraBytes(record), `${record.indexName}:${record.shard}`);
  }

  /** @throws DiskFullError if the free space is less than `bytes`. */
  mustFit(bytes: number, messagePrefix: string): void {
    const { totalBytes } = this;
    if (totalBytes === 0) return;
    const { usedBytes } = this;
    if (usedBytes + bytes <= totalBytes) return;
    const text = `${messagePrefix}: no space left on device: ${bytes} bytes do not fit, `;
    throw new DiskFullError(`${text}${usedBytes} of ${totalBytes} are used`);
  }

  #extraBytes(record: ShardRecord): number {
    const { indexBytes } = this.#gate.faults;
    return ownValue(indexBytes, record.indexName) ?? this.#equipment.copyBytes;
  }
}
