/**
 * Writes and reads snapshots of the state, and exchanges them with peers. The body holds each item
 * (key-value pair) of the state as a line of JSON. A snapshot is used only after its content
 * matches the recorded hash.
 */
import {
  exitCode,
  FatalError,
  MasterError,
  replaceMemberAdvice,
  hasErrorCode,
} from "../../../../common/base/errors.js";
import type { ClusterState } from "../../../../common/model/model.js";
import {
  closeReading,
  snapshotId,
  type SnapshotStore,
} from "../../../storage/snapshot/snapshot-store.js";
import type { PeerAddress, SnapshotId, Transport } from "../../../peers/types.js";
import {
  buildMachineState,
  collectState,
  decodeMeta,
  encodeMeta,
  itemLines,
  itemPages,
  type MachineMeta,
  type Pause,
} from "../../machine/machine-codec.js";
import type { MachineState } from "../../machine/machine.js";
import type { Logger } from "../../../../common/base/log.js";
import type { Membership, SnapshotMessage } from "../../../raft/types.js";
import { isDiskFullError } from "../../../storage/disk.js";

export interface SavedSnapshot extends SnapshotId {
  readonly meta: MachineMeta;
  readonly bytes: number;
}

export interface RestoredSnapshot extends SavedSnapshot {
  readonly state: MachineState;
}

/**
 * Options for reading a snapshot. Snapshots of release 0.1.0 lack the names and addresses of
 * members, so these are taken from `founders` (the initial members).
 */
export interface SnapshotReader {
  readonly founders: readonly PeerAddress[];
  readonly pause: Pause;
}

/** Resolves with the size of the body in bytes once the file is durable. */
export async function writeSnapshot(
  snapshots: SnapshotStore,
  head: SnapshotId & { readonly meta: MachineMeta },
  cluster: ClusterState,
): Promise<number> {
  const { logIndex, term } = head;
  const meta = Buffer.from(encodeMeta(head.meta), "utf8");
  const writer = await snapshots.create({ logIndex, term, meta });
  let bytes = 0;
  try {
    for (const { text } of itemLines(cluster)) {
      const chunk = Buffer.from(text, "utf8");
      bytes += chunk.length;
      await writer.write(chunk);
    }
    await writer.finish();
  } catch (thrown) {
    writer.abort();
    throw thrown;
  }
  return bytes;
}

/** @throws MasterError `corrupt` if the snapshot is damaged or invalid. */
export async function readSnapshot(
  snapshots: SnapshotStore,
  id: SnapshotId,
  { founders, pause }: SnapshotReader,
): Promise<RestoredSnapshot> {
  const name = snapshotId(id);
  const { meta, chunks } = await openBody(snapshots, name, founders);
  const size = { bytes: 0 };
  const collected = await collectState(
    { pages: () => itemPages(counted(chunks, size), (why) => unreadable(name, why)) },
    pause,
  );
  const state = buildMachineState(id, meta, collected);
  if (typeof state === "string") throw unreadable(name, state);
  snapshots.confirmUsable(name);
  const { logIndex, term } = id;
  return { logIndex, term, state, meta, bytes: size.bytes };
}

/**
 * Verifies the checksums of a snapshot without decoding its state.
 *
 * @throws MasterError `corrupt` like {@link readSnapshot}.
 */
export async function checkSnapshot(
  snapshots: SnapshotStore,
  id: SnapshotId,
  founders: readonly PeerAddress[],
): Promise<SavedSnapshot> {
  const name = snapshotId(id);
  const { meta, chunks } = await openBody(snapshots, name, founders);
  let bytes = 0;
  for await (const chunk of chunks) bytes += chunk.byteLength;
  snapshots.confirmUsable(name);
  const { logIndex, term } = id;
  return { logIndex, term, meta, bytes };
}

async function openBody(
  snapshots: SnapshotStore,
  name: string,
  founders: readonly PeerAddress[],
): Promise<{ readonly meta: MachineMeta; readonly chunks: AsyncIterable<Uint8Array> }> {
  const reading = await snapshots.open(name);
  const meta = decodeMeta(Buffer.from(reading.header.meta).toString("utf8"), founders);
  if (meta !== undefined) return { meta, chunks: reading.chunks };
  await closeReading(reading);
  throw unreadable(name, "this release cannot read its metadata");
}

async function* counted(
  chunks: AsyncIterable<Uint8Array>,
  size: { bytes: number },
): AsyncGenerator<Uint8Array, undefined> {
  for await (const chunk of chunks) {
    size.bytes += chunk.byteLength;
    yield chunk;
  }
  return undefined;
}

function unreadable(name: string, why: string): MasterError {
  return new MasterError("corrupt", `snapshot ${name} cannot be used: ${why}`);
}

/**
 * Receives a snapshot from a peer, verifies it and makes it durable.
 *
 * @throws MasterError `corrupt` if the data is damaged.
 */
export async function receiveSnapshot(
  snapshots: SnapshotStore,
  id: SnapshotId,
  from: SnapshotReader & { readonly pieces: AsyncIterable<Uint8Array> },
): Promise<MachineState> {
  const writer = snapshots.receive(snapshotId(id));
  try {
    for await (const piece of from.pieces) await writer.write(piece);
  } catch (thrown) {
    writer.abort();
    throw thrown;
  }
  await writer.finish();
  return (await readSnapshot(snapshots, id, from)).state;
}

/**
 * Returns the file of a snapshot in pieces, for a peer, or undefined if it does not exist. The file
 * is verified before the first piece. If it is damaged, `onDamaged` is called and reading fails.
 */
export function openSnapshotFile(
  snapshots: SnapshotStore,
  id: SnapshotId,
  onDamaged: (damage: MasterError) => void,
): AsyncIterable<Uint8Array> | undefined {
  const name = snapshotId(id);
  const exists = snapshots.list().some((file) => file.id === name);
  return exists ? piecesOf(snapshots, name, onDamaged) : undefined;
}

async function* piecesOf(
  snapshots: SnapshotStore,
  name: string,
  onDamaged: (damage: MasterError) => void,
): AsyncGenerator<Uint8Array, undefined> {
  try {
    await snapshots.verify(name);
  } catch (thrown) {
    if (hasErrorCode(thrown, "corrupt")) onDamaged(thrown);
    throw thrown;
  }
  for (let offset = 0; ;) {
    const { bytes } = await snapshots.readChunkAt(name, offset);
    if (bytes.byteLength === 0) return undefined;
    offset += bytes.byteLength;
    yield bytes;
  }
}

export function nothingToRestore(floorLogIndex: number, why: string): FatalError {
  const text =
    `the log starts after position ${String(floorLogIndex)}, and no snapshot reaches that far: ` +
    `${why}; ${replaceMemberAdvice}`;
  return new FatalError(exitCode.dataRefused, text, { floorLogIndex });
}

interface ReceiverDeps extends SnapshotReader {
  readonly snapshots: SnapshotStore;
  readonly transport: Pick<Transport, "fetchSnapshot">;
  readonly logger: Logger;
  readonly install: (message: SnapshotMessage, state: MachineState) => void;
  /** The disk has failed; the process must end. */
  readonly onFatal: (error: FatalError) => void;
}

/**
 * Downloads the snapshots that a leader offers, one at a time, and passes them to the Raft core.
 */
export class SnapshotReceiver {
  readonly #deps: ReceiverDeps;
  #receiving: Promise<void> | undefined;

  constructor(deps: ReceiverDeps) {
    this.#deps = deps;
  }

  onOffered(message: SnapshotMessage): void {
    this.#receiving ??= this.#receive(message)
      .catch((thrown: unknown) => {
        if (thrown instanceof FatalError && !isDiskFullError(thrown)) {
          this.#deps.onFatal(thrown);
          return;
        }
        const { snapshot, from } = message;
        const isDamage = hasErrorCode(thrown, "corrupt");
        const reason = isDamage
          ? `the received data is damaged: ${thrown.message}`
          : String(thrown);
        this.#deps.logger.warn(
          { event: "snapshot-fetch-failed", logIndex: snapshot.logIndex, from, reason },
          "cannot receive a state snapshot; the leader will offer it again",
        );
      })
      .finally(() => {
        this.#receiving = undefined;
      });
  }

  /** Resolves when no download writes to the data directory. */
  async finish(): Promise<void> {
    await this.#receiving;
  }

  async #receive(message: SnapshotMessage): Promise<void> {
    const { snapshots, transport, install } = this.#deps;
    const { snapshot, from } = message;
    const pieces = transport.fetchSnapshot(from, snapshot);
    const state = await receiveSnapshot(snapshots, snapshot, { ...this.#deps, pieces });
    // The Raft core takes the membership from the leader's message, and the state machine takes it
    // from the snapshot file, so both must be equal.
    const offered = membershipText(snapshot.membership);
    if (offered !== membershipText(state.directory.membership)) {
      throw new MasterError(
        "corrupt",
        "the offered membership differs from the one in the snapshot",
      );
    }
    install(message, state);
  }
}

function membershipText(membership: Membership): string {
  const { voters, votersOutgoing, learners, learnersNext, autoLeave } = membership;
  return JSON.stringify([voters, votersOutgoing, learners, learnersNext, autoLeave]);
}
