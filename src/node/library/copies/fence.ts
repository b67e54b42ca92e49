/**
 * Protects a data node from old leaders. A shard request is a call with which a leader creates,
 * updates or deletes a shard copy, and it carries the leader's epoch, a number that grows with each
 * new leader. The fence stores the cluster of the node, and the highest epoch that the node has
 * received. Both are on disk before the request is processed, so they survive a restart.
 */
import { join } from "node:path";
import { crc32 } from "node:zlib";

import { status } from "@grpc/grpc-js";

import { exitCode, FatalError } from "../../../common/base/errors.js";
import { CallError, invalid } from "../call-error.js";
import { type NodeFiles, readJsonFile, writeJsonFile } from "../files.js";

/** The UUID is empty until the node has accepted its first leader. */
export interface FenceRecord {
  readonly clusterUuid: string;
  readonly epoch: number;
}

/** A call of {@link Fence.admit} that stores a new epoch must not overlap with any other call. */
export class Fence {
  readonly #files: NodeFiles;
  readonly #path: string;
  #record: FenceRecord;

  private constructor(files: NodeFiles, path: string, record: FenceRecord) {
    this.#files = files;
    this.#path = path;
    this.#record = record;
  }

  /** @throws FatalError if the file is damaged. */
  static async open(files: NodeFiles, dataDir: string): Promise<Fence> {
    const path = join(dataDir, "fence.json");
    // A killed process can leave a new file whose name is not durable yet.
    await files.syncDirectory(dataDir);
    const record = (await read(files, path)) ?? { clusterUuid: "", epoch: 0 };
    return new Fence(files, path, record);
  }

  get record(): FenceRecord {
    return this.#record;
  }

  isNewer(leader: FenceRecord): boolean {
    const { clusterUuid, epoch } = this.#record;
    const isOurs = clusterUuid === "" || leader.clusterUuid === clusterUuid;
    return leader.clusterUuid !== "" && isOurs && leader.epoch > epoch;
  }

  isCurrent({ clusterUuid, epoch }: FenceRecord): boolean {
    return clusterUuid === this.#record.clusterUuid && epoch === this.#record.epoch;
  }

  /**
   * Resolves when the epoch of the request is durable.
   *
   * @throws CallError `FAILED_PRECONDITION` if the leader is too old or from another cluster.
   */
  async admit(request: FenceRecord): Promise<void> {
    const { clusterUuid, epoch } = this.#record;
    if (request.clusterUuid === "") {
      throw invalid("the order lacks the cluster UUID");
    }
    if (clusterUuid !== "" && request.clusterUuid !== clusterUuid) {
      throw new CallError(
        status.FAILED_PRECONDITION,
        `this node belongs to cluster ${clusterUuid}, but the order is from ${request.clusterUuid}`,
      );
    }
    if (request.epoch < epoch) {
      throw new CallError(
        status.FAILED_PRECONDITION,
        `the order has epoch ${request.epoch}, but this node has already received epoch ${epoch}`,
      );
    }
    if (this.isCurrent(request)) return;
    const next = { clusterUuid: request.clusterUuid, epoch: request.epoch };
    await writeJsonFile(this.#files, this.#path, { ...next, checksum: checksumOf(next) });
    this.#record = next;
  }
}

async function read(files: NodeFiles, path: string): Promise<FenceRecord | undefined> {
  let value: unknown;
  try {
    value = await readJsonFile(files, path);
  } catch (error) {
    if (!(error instanceof SyntaxError)) throw error;
    throw damaged(path, error.message);
  }
  if (value === undefined) return undefined;
  if (typeof value !== "object" || value === null) throw damaged(path, "it is not an object");
  const { clusterUuid, epoch, ...rest } = value as Readonly<Record<string, unknown>>;
  if (
    typeof clusterUuid !== "string" ||
    typeof epoch !== "number" ||
    !Number.isSafeInteger(epoch)
  ) {
    throw damaged(path, "clusterUuid or epoch is missing");
  }
  // Releases up to 0.6 write no checksum.
  const isIntact =
    Object.keys(rest).length === 0 || rest["checksum"] === checksumOf({ clusterUuid, epoch });
  if (!isIntact) throw damaged(path, "its checksum is wrong");
  return { clusterUuid, epoch };
}

function checksumOf({ clusterUuid, epoch }: FenceRecord): number {
  return crc32(`${clusterUuid} ${epoch}`);
}

function damaged(path: string, why: string): FatalError {
  return new FatalError(
    exitCode.dataRefused,
    `${path} is damaged (${why}). It names the cluster of this node. Check that the node lists ` +
      "only the current masters of its cluster, remove this file, and start the node: it keeps its shards",
    { path },
  );
}
