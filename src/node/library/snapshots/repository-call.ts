/** Responds to CallRepository, with which the leader reads and changes a repository. */
import { status } from "@grpc/grpc-js";

import type { Clock } from "../../../common/base/clock.js";
import type { CallRepositoryRequest__Output as Request } from "../../../common/generated/quidditch/data/CallRepositoryRequest.js";
import type { CallRepositoryResponse as Response } from "../../../common/generated/quidditch/data/CallRepositoryResponse.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import {
  clusterFolder,
  clusterOfKey,
  formatKey,
  snapshotsFolder,
} from "../../../common/repository/keys.js";
import { BadObjectError } from "../../../common/repository/object-store.js";
import { CallError, invalid, textOf } from "../call-error.js";
import { bufferOf } from "../replication/messages.js";
import { headName } from "./chain-format.js";
import { deletionMsMax, deletionsCountMax } from "./limits.js";
import type { Repository } from "./repository.js";

export class RepositoryCall {
  readonly #repository: Repository;
  readonly #clock: Clock;
  readonly #signal: AbortSignal;
  readonly #endMs: number;
  #deletedCount = 0;

  constructor(repository: Repository, clock: Clock, signal: AbortSignal) {
    this.#repository = repository;
    this.#clock = clock;
    this.#signal = signal;
    this.#endMs = clock.monotonicMs() + deletionMsMax;
  }

  async run(request: Request): Promise<Response> {
    try {
      return await this.#act(request);
    } catch (error) {
      if (error instanceof BadObjectError) return { fault: error.fault };
      throw error instanceof CallError ? error : new CallError(status.ABORTED, textOf(error));
    }
  }

  async #act(request: Request): Promise<Response> {
    const { action, key } = request;
    switch (action) {
      case "ACTION_READ": {
        const { content, storedBytes } = await this.#repository.read(key, this.#signal);
        return { content: bufferOf(content), stored_bytes: storedBytes };
      }
      case "ACTION_WRITE":
        return { stored_bytes: await this.#repository.write(key, request.content, this.#signal) };
      case "ACTION_LIST":
        return this.#list(request);
      case "ACTION_DELETE":
        return { has_more: !(await this.#delete(key)), deleted_count: this.#deletedCount };
      case "ACTION_DELETE_CLUSTER":
        return { has_more: !(await this.#deleteCluster(key)), deleted_count: this.#deletedCount };
      case "ACTION_UNSPECIFIED":
      default:
        throw invalid("the request lacks its action");
    }
  }

  /** A sweep must not conclude from a missing mount that no manifest protects a chain. */
  async #list({ key: prefix, is_shallow: isShallow, page }: Request): Promise<Response> {
    const repository = this.#repository;
    if (prefix !== "") await repository.requireFormat(prefix, this.#signal);
    const { keys, next } = await repository.store.list({ prefix, isShallow, page }, this.#signal);
    if (prefix !== "" && next === undefined) await repository.requireFormat(prefix, this.#signal);
    return { keys: [...keys], ...(next !== undefined && { next_page: next }) };
  }

  /** This and the following methods return false if their time has run out. */
  async #delete(key: string): Promise<boolean> {
    await this.#repository.requireWritable(key, this.#signal);
    if (!key.endsWith("/")) return this.#deleteKeys([key]);
    // Without its head, the rest of a manifest counts as unfinished, and not as damaged.
    await this.#repository.store.delete(key + headName, this.#signal);
    return this.#deleteBelow(key, () => true);
  }

  /** The heads go first, so that no listed snapshot lacks its chains. `format` goes last. */
  async #deleteCluster(folder: string): Promise<boolean> {
    const { clusterUuid } = this.#repository;
    const other = clusterOfKey(folder);
    if (folder !== clusterFolder(other) || other === clusterUuid) {
      throw invalid(`${folder} is not the folder of another cluster`);
    }
    await this.#repository.requireWritable(clusterFolder(clusterUuid), this.#signal);
    // A folder without `format` belongs to another program, unless a call has already emptied it.
    const request = { prefix: folder, isShallow: false };
    const { keys, next } = await this.#repository.store.list(request, this.#signal);
    if (keys.length === 0 && next === undefined) return true;
    await this.#repository.requireFormat(folder, this.#signal);
    return (
      (await this.#deleteBelow(snapshotsFolder(other), (key) => key.endsWith(`/${headName}`))) &&
      (await this.#deleteBelow(folder, (key) => key !== formatKey(other))) &&
      this.#deleteKeys([formatKey(other)])
    );
  }

  async #deleteBelow(prefix: string, isSelected: (key: string) => boolean): Promise<boolean> {
    const { store } = this.#repository;
    let page: string | undefined;
    do {
      const { keys, next } = await store.list({ prefix, isShallow: false, page }, this.#signal);
      if (!(await this.#deleteKeys(keys.filter(isSelected)))) return false;
      page = next;
    } while (page !== undefined);
    return true;
  }

  async #deleteKeys(keys: readonly string[]): Promise<boolean> {
    const countAfter = this.#deletedCount + keys.length;
    await forEachLimited(keys, deletionsCountMax, async (key) => {
      if (this.#deletedCount > 0 && this.#clock.monotonicMs() > this.#endMs) return;
      await this.#repository.store.delete(key, this.#signal);
      this.#deletedCount += 1;
    });
    return this.#deletedCount === countAfter;
  }
}
