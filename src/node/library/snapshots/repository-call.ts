/** Responds to CallRepository, with which the leader reads and changes a repository. */
import { setMaxListeners } from "node:events";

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
  isProbe,
} from "../../../common/repository/keys.js";
import { BadObjectError, NoResponseError } from "../../../common/repository/object-store.js";
import { CallError, invalid, textOf } from "../call-error.js";
import { bufferOf } from "../replication/messages.js";
import { headName } from "./chain-format.js";
import { deletionMsMax, deletionsCountMax, leaderCallMsMax } from "./limits.js";
import type { Repository } from "./repository.js";

export class RepositoryCall {
  readonly #repository: Repository;
  readonly #clock: Clock;
  readonly #aborter = new AbortController();
  readonly #signal = this.#aborter.signal;
  readonly #endMs: number;
  #deletedCount = 0;
  #isProbe = false;

  constructor(repository: Repository, clock: Clock) {
    this.#repository = repository;
    this.#clock = clock;
    this.#endMs = clock.monotonicMs() + deletionMsMax;
    setMaxListeners(0, this.#signal);
  }

  async run(request: Request, stopping: AbortSignal): Promise<Response> {
    this.#isProbe = request.is_probe === true && isProbe(request.key);
    const stop = (): void => {
      this.#aborter.abort();
    };
    const deadline = this.#clock.after(leaderCallMsMax, () => {
      this.#aborter.abort(new NoResponseError(leaderCallMsMax));
    });
    stopping.addEventListener("abort", stop);
    try {
      stopping.throwIfAborted();
      return await this.#act(request);
    } catch (error) {
      if (error instanceof BadObjectError) return { fault: error.fault };
      throw error instanceof CallError ? error : new CallError(status.ABORTED, textOf(error));
    } finally {
      deadline.cancel();
      stopping.removeEventListener("abort", stop);
    }
  }

  async #act(request: Request): Promise<Response> {
    const { action, key } = request;
    switch (action) {
      case "ACTION_READ": {
        const source = this.#isProbe ? this.#repository.store : this.#repository;
        const { content, storedBytes } = await source.read(key, this.#signal);
        return { content: bufferOf(content), stored_bytes: storedBytes };
      }
      case "ACTION_WRITE":
        await this.#requireWritable(key);
        return {
          stored_bytes: await this.#repository.store.write(key, request.content, this.#signal),
        };
      case "ACTION_CHECK":
        await this.#repository.requireFormat(
          clusterFolder(this.#repository.clusterUuid),
          this.#signal,
        );
        return {};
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

  async #requireWritable(key: string): Promise<void> {
    if (this.#isProbe) this.#repository.requireOwn(key);
    else await this.#repository.requireWritable(key, this.#signal);
  }

  /** A sweep must not conclude from a missing mount that no manifest protects a chain. */
  async #list({ key: prefix, is_shallow: isShallow, page }: Request): Promise<Response> {
    const repository = this.#repository;
    const needsFormat = prefix !== "" && !this.#isProbe;
    if (needsFormat) await repository.requireFormat(prefix, this.#signal);
    const { keys, next } = await repository.store.list({ prefix, isShallow, page }, this.#signal);
    if (needsFormat && next === undefined) await repository.requireFormat(prefix, this.#signal);
    return { keys: [...keys], ...(next !== undefined && { next_page: next }) };
  }

  /** This and the following methods return false if their time has run out. */
  async #delete(key: string): Promise<boolean> {
    await this.#requireWritable(key);
    if (!key.endsWith("/")) return this.#deleteKeys([key]);
    // In a bucket with versions, the deletion of a missing object would add a delete marker.
    const { store } = this.#repository;
    const { keys, next } = await store.list({ prefix: key, isShallow: true }, this.#signal);
    if (keys.length === 0 && next === undefined) return true;
    // Without its head, the rest of a manifest counts as unfinished, and not as damaged.
    if (next !== undefined || keys.includes(key + headName))
      await this.#deleteKeys([key + headName]);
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
