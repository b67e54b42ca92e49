/**
 * Detects members that run on an old copy of their disk.
 *
 * Each member counts the starts (boots) of its data directory and gives each start a random nonce.
 * It sends the count and the recent nonces to its peers, which remember its last start. A member
 * that connects with a lower count than the remembered one, or with another nonce for the
 * remembered start, may have lost votes and acknowledged entries. It is always rejected, because it
 * must not use its ID again.
 *
 * A copy that was taken while the member ran has the right count. So the peers also remember the
 * position that the member has on its disk (peer-positions.ts), and reject a start below it.
 *
 * A delayed connection from an earlier process of a peer has a lower count and is rejected too, but
 * that does not affect the peer's current process. Peers that do not count their starts send the
 * count 0, and are accepted.
 */
import type { Clock, TimerHandle } from "../../../../common/base/clock.js";
import { exitCode, FatalError } from "../../../../common/base/errors.js";
import type { MemberId, Message } from "../../../raft/types.js";
import { type Disk, isDiskFullError } from "../../../storage/disk.js";
import { dataPaths } from "../../../storage/data-directory.js";
import {
  invalidContent,
  isRecord,
  readSmallFile,
  replaceSmallFile,
  writeSmallFile,
  type SmallFileKind,
} from "../../../storage/small-file.js";
import type { DurablePosition, PeerBoot, StateReport } from "../../../peers/types.js";
import { bootNoncesMax, bootPeersMax, positionsSaveDelayMs } from "../../limits.js";
import { hasLostData, laterPosition, provenByMessage, provenByReport } from "./peer-positions.js";

interface KnownBoot {
  readonly memberId: MemberId;
  readonly count: number;
  readonly nonce: number;
  /** Highest position that this start or an earlier one has proven. */
  readonly position?: DurablePosition | undefined;
}

interface StoredBoots extends PeerBoot {
  readonly peers: readonly KnownBoot[];
}

const noBoots: StoredBoots = { count: 0, nonces: [], peers: [] };

interface LedgerDeps {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly onError: (error: unknown) => void;
}

const bootsKind: SmallFileKind = {
  name: "boots",
  version: 1,
  remedy:
    "the file counts the starts of this data directory, and a wrong count makes the other members " +
    "treat it as an old copy: replace this member with an empty one",
};

export class BootLedger {
  readonly own: PeerBoot;
  readonly #path: string;
  readonly #deps: LedgerDeps;
  /** Ordered by the time of the last change, oldest first. */
  readonly #peers = new Map<MemberId, KnownBoot>();
  /** A full disk delays the write of a position, but ends the process for the write of a start. */
  #unsaved: "nothing" | "position" | "start" = "nothing";
  #saveTimer: TimerHandle | undefined;
  #isClosed = false;
  #saving: Promise<void> | undefined;

  private constructor(path: string, before: StoredBoots, nonce: number, deps: LedgerDeps) {
    const { count, nonces, peers } = before;
    this.own = { count: count + 1, nonces: [nonce, ...nonces].slice(0, bootNoncesMax) };
    writeSmallFile(deps.disk, path, bootsKind, { ...this.own, peers });
    for (const peer of peers) this.#peers.set(peer.memberId, peer);
    this.#path = path;
    this.#deps = deps;
  }

  /**
   * Counts this start and writes it to disk. Call it before the first message to a peer.
   *
   * @throws FatalError 79 if the file is damaged, because the count is lost.
   */
  static open(directory: string, nonce: number, deps: LedgerDeps): BootLedger {
    const path = dataPaths(directory).boots;
    const known = readBoots(readSmallFile(deps.disk, path, bootsKind) ?? noBoots);
    if (known === undefined) throw invalidContent(path, bootsKind);
    return new BootLedger(path, known, nonce, deps);
  }

  /**
   * Replaces a damaged file and restarts the count at 1. Call it only if there is no other member
   * that could remember a higher count.
   */
  static startOver(directory: string, nonce: number, deps: LedgerDeps): BootLedger {
    return new BootLedger(dataPaths(directory).boots, noBoots, nonce, deps);
  }

  /**
   * Returns false if a connecting peer runs on an old copy of its disk. A new start of the peer is
   * written to disk in the background, so a crash of this member right afterwards can lose that
   * record.
   */
  admits(memberId: MemberId, boot: PeerBoot, startPosition?: DurablePosition): boolean {
    const known = this.#peers.get(memberId);
    if (boot.count === 0) return true;
    if (known !== undefined && isOldCopy(boot, known)) return false;
    const [nonce] = boot.nonces;
    if (known?.count === boot.count || nonce === undefined) return true;
    const position = known?.position;
    const isComparable = position !== undefined && startPosition !== undefined;
    if (isComparable && hasLostData(startPosition, position)) return false;
    this.#remember({ memberId, count: boot.count, nonce, position });
    return true;
  }

  /** True if a start of the peer was admitted since this data directory got its identity. */
  knows(memberId: MemberId): boolean {
    return this.#peers.has(memberId);
  }

  /** Remembers the acknowledgements and votes among the messages of an admitted peer. */
  onMessages(messages: readonly Message[]): void {
    for (const message of messages) {
      const proven = provenByMessage(message);
      if (proven !== undefined) this.#advance(message.from, proven);
    }
  }

  onReport(memberId: MemberId, { durable }: Pick<StateReport, "durable">): void {
    if (durable !== undefined) this.#advance(memberId, provenByReport(durable));
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#saveTimer?.cancel();
    if (this.#saveTimer !== undefined) this.#savePositions();
    this.#saveTimer = undefined;
    await this.#saving;
  }

  /** Writes the file later and in the background, so that no write of a client waits for it. */
  #advance(memberId: MemberId, proven: DurablePosition): void {
    const known = this.#peers.get(memberId);
    if (known === undefined || this.#isClosed) return;
    const position = laterPosition(known.position, proven);
    if (position === known.position) return;
    this.#peers.set(memberId, { memberId, count: known.count, nonce: known.nonce, position });
    this.#saveTimer ??= this.#deps.clock.after(positionsSaveDelayMs, () => {
      this.#saveTimer = undefined;
      this.#savePositions();
    });
  }

  #savePositions(): void {
    if (this.#unsaved === "nothing") this.#unsaved = "position";
    this.#startSaving();
  }

  #remember(boot: KnownBoot): void {
    this.#peers.delete(boot.memberId);
    this.#peers.set(boot.memberId, boot);
    for (const memberId of this.#peers.keys()) {
      if (this.#peers.size <= bootPeersMax) break;
      this.#peers.delete(memberId);
    }
    if (this.#isClosed) return;
    this.#unsaved = "start";
    this.#startSaving();
  }

  #startSaving(): void {
    this.#saving ??= this.#save().finally(() => {
      this.#saving = undefined;
    });
  }

  async #save(): Promise<void> {
    while (this.#unsaved !== "nothing") {
      const isRequired = this.#unsaved === "start";
      this.#unsaved = "nothing";
      const value = { ...this.own, peers: [...this.#peers.values()] };
      try {
        await replaceSmallFile(this.#deps.disk, this.#path, bootsKind, value);
      } catch (thrown) {
        if (!isRequired && isShortage(thrown)) continue;
        const text = `${this.#path} cannot be written: check the disk and its free space, then restart`;
        this.#deps.onError(new FatalError(exitCode.temporary, text, { file: this.#path }, thrown));
        return;
      }
    }
  }
}

/** True if space or file descriptors have run out. The next save has all positions again. */
function isShortage(thrown: unknown): boolean {
  const code = thrown instanceof FatalError ? thrown.details["code"] : undefined;
  return isDiskFullError(thrown) || code === "EMFILE" || code === "ENFILE";
}

function isOldCopy(boot: PeerBoot, known: KnownBoot): boolean {
  if (boot.count < known.count) return true;
  // `boot.nonces` has one nonce per start, newest first.
  const nonceOfKnownStart = boot.nonces[boot.count - known.count];
  return nonceOfKnownStart !== undefined && nonceOfKnownStart !== known.nonce;
}

function readBoots(value: unknown): StoredBoots | undefined {
  if (!isRecord(value)) return undefined;
  const { count, nonces, peers } = value;
  if (!isWhole(count) || !Array.isArray(nonces) || !Array.isArray(peers)) return undefined;
  return nonces.every(isWhole) && peers.every(isKnownBoot) ? { count, nonces, peers } : undefined;
}

function isKnownBoot(value: unknown): value is KnownBoot {
  if (!isRecord(value)) return false;
  const { memberId, count, nonce, position } = value;
  if (position !== undefined && !isPosition(position)) return false;
  return isWhole(memberId) && isWhole(count) && isWhole(nonce);
}

function isPosition(value: unknown): boolean {
  if (!isRecord(value)) return false;
  const { term, vote, logIndex, logTerm, commitLogIndex } = value;
  return [term, vote, logIndex, logTerm, commitLogIndex].every(isWhole);
}

function isWhole(value: unknown): value is number {
  return Number.isSafeInteger(value) && typeof value === "number" && value >= 0;
}
