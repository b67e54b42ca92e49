/**
 * Detects members that run on an old copy of their disk.
 *
 * Each member counts the starts (boots) of its data directory and gives each start a random nonce.
 * It sends the count and the recent nonces to its peers, which remember its last start. A member
 * that connects with a lower count than the remembered one, or with another nonce for the
 * remembered start, may have lost votes and acknowledged entries. It is always rejected, because it
 * must not use its ID again.
 *
 * A delayed connection from an earlier process of a peer has a lower count and is rejected too, but
 * that does not affect the peer's current process. Peers that do not count their starts send the
 * count 0, and are accepted.
 */
import { assert } from "../../../base/assert.js";
import { exitCode, FatalError } from "../../../base/errors.js";
import type { MemberId } from "../../../raft/types.js";
import type { Disk } from "../../../storage/disk.js";
import { dataPaths } from "../../../storage/data-directory.js";
import {
  damaged,
  isRecord,
  readSmallFile,
  replaceSmallFile,
  writeSmallFile,
  type SmallFileKind,
} from "../../../storage/small-file.js";
import type { PeerBoot } from "../../../net/peers/types.js";
import { bootNoncesMax, bootPeersMax } from "../../limits.js";

interface KnownBoot {
  readonly memberId: MemberId;
  readonly count: number;
  readonly nonce: number;
}

const bootsKind: SmallFileKind = {
  name: "boots",
  version: 1,
  remedy:
    "the file counts the starts of this data directory, and a wrong count makes the other members " +
    "treat it as an old copy: restore the file, or replace this member with an empty one",
};

export class BootLedger {
  readonly own: PeerBoot;
  readonly #disk: Disk;
  readonly #path: string;
  readonly #onError: (error: unknown) => void;
  /** Ordered by the time of the last change, oldest first. */
  readonly #peers = new Map<MemberId, KnownBoot>();
  #isDirty = false;
  #saving: Promise<void> | undefined;

  private constructor(
    own: PeerBoot,
    peers: readonly KnownBoot[],
    deps: {
      readonly disk: Disk;
      readonly path: string;
      readonly onError: (error: unknown) => void;
    },
  ) {
    assert(own.count > 0, "the count includes this start");
    this.own = own;
    for (const peer of peers) this.#peers.set(peer.memberId, peer);
    this.#disk = deps.disk;
    this.#path = deps.path;
    this.#onError = deps.onError;
  }

  /**
   * Counts this start and writes it to disk. Call it before the first message to a peer.
   *
   * @throws FatalError 79 if the file is damaged, because the count is lost.
   */
  static open(
    directory: string,
    nonce: number,
    deps: { readonly disk: Disk; readonly onError: (error: unknown) => void },
  ): BootLedger {
    const path = dataPaths(directory).boots;
    const value = readSmallFile(deps.disk, path, bootsKind) ?? { count: 0, nonces: [], peers: [] };
    const known = readBoots(value);
    if (known === undefined) throw damaged(path, bootsKind, 24, "a field has an invalid value");
    const { count, nonces, peers } = known;
    const own = { count: count + 1, nonces: [nonce, ...nonces].slice(0, bootNoncesMax) };
    writeSmallFile(deps.disk, path, bootsKind, { ...own, peers });
    return new BootLedger(own, peers, { ...deps, path });
  }

  /**
   * Replaces a damaged file and restarts the count at 1. Call it only if there is no other member
   * that could remember a higher count.
   */
  static startOver(
    directory: string,
    nonce: number,
    deps: { readonly disk: Disk; readonly onError: (error: unknown) => void },
  ): BootLedger {
    const path = dataPaths(directory).boots;
    const own = { count: 1, nonces: [nonce] };
    writeSmallFile(deps.disk, path, bootsKind, { ...own, peers: [] });
    return new BootLedger(own, [], { ...deps, path });
  }

  /**
   * Returns false if a connecting peer runs on an old copy of its disk. A new start of the peer is
   * written to disk in the background, so a crash of this member right afterwards can lose that
   * record.
   */
  admits(memberId: MemberId, boot: PeerBoot): boolean {
    const known = this.#peers.get(memberId);
    if (boot.count === 0) return true;
    if (known !== undefined && isOldCopy(boot, known)) return false;
    const [nonce] = boot.nonces;
    if (known?.count !== boot.count && nonce !== undefined) {
      this.#remember({ memberId, count: boot.count, nonce });
    }
    return true;
  }

  async close(): Promise<void> {
    await this.#saving;
  }

  #remember(boot: KnownBoot): void {
    this.#peers.delete(boot.memberId);
    this.#peers.set(boot.memberId, boot);
    for (const memberId of this.#peers.keys()) {
      if (this.#peers.size <= bootPeersMax) break;
      this.#peers.delete(memberId);
    }
    this.#isDirty = true;
    this.#saving ??= this.#save().finally(() => {
      this.#saving = undefined;
    });
  }

  async #save(): Promise<void> {
    try {
      while (this.#isDirty) {
        this.#isDirty = false;
        const value = { ...this.own, peers: [...this.#peers.values()] };
        await replaceSmallFile(this.#disk, this.#path, bootsKind, value);
      }
    } catch (thrown) {
      const text = `${this.#path} cannot be written: check the disk and its free space, then restart`;
      this.#onError(new FatalError(exitCode.temporary, text, { file: this.#path }, thrown));
    }
  }
}

function isOldCopy(boot: PeerBoot, known: KnownBoot): boolean {
  if (boot.count < known.count) return true;
  // `boot.nonces` has one nonce per start, newest first.
  const nonceOfKnownStart = boot.nonces[boot.count - known.count];
  return nonceOfKnownStart !== undefined && nonceOfKnownStart !== known.nonce;
}

function readBoots(
  value: unknown,
): (PeerBoot & { readonly peers: readonly KnownBoot[] }) | undefined {
  if (!isRecord(value)) return undefined;
  const { count, nonces, peers } = value;
  if (!isWhole(count) || !Array.isArray(nonces) || !Array.isArray(peers)) return undefined;
  return nonces.every(isWhole) && peers.every(isKnownBoot) ? { count, nonces, peers } : undefined;
}

function isKnownBoot(value: unknown): value is KnownBoot {
  if (!isRecord(value)) return false;
  const { memberId, count, nonce } = value;
  return isWhole(memberId) && isWhole(count) && isWhole(nonce);
}

function isWhole(value: unknown): value is number {
  return Number.isSafeInteger(value) && typeof value === "number" && value >= 0;
}
