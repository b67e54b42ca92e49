/** A node's access to a repository: the rules for changes, and the limits that shards share. */
import type { Clock } from "../../../common/base/clock.js";
import type { Repository__Output } from "../../../common/generated/quidditch/data/Repository.js";
import { clusterOfKey, formatKey } from "../../../common/repository/keys.js";
import {
  BadObjectError,
  type SealedStore,
  type StoreFinder,
  type StoreLocation,
} from "../../../common/repository/object-store.js";
import { invalid, textOf } from "../call-error.js";
import type { Fence } from "../copies/fence.js";
import { SpeedLimit } from "../replication/speed-limit.js";
import { basesCountMax, logUploadsCountMax, restoresCountMax } from "./limits.js";
import { Slots } from "../slots.js";
import type { FolderChecks } from "./folder-checks.js";

export interface RepositoryDeps {
  readonly findStore: StoreFinder;
  readonly fence: Pick<Fence, "record">;
  readonly clock: Clock;
}

type Deps = RepositoryDeps & { readonly checks: FolderChecks };

export type ReadObject = Awaited<ReturnType<SealedStore["read"]>>;

export class Repository {
  /** Each repository has its own, so that a hanging one does not block the others. */
  readonly slots: Readonly<Record<"bases" | "logs" | "restores", Slots>> = {
    bases: new Slots(basesCountMax),
    logs: new Slots(logUploadsCountMax),
    restores: new Slots(restoresCountMax),
  };
  readonly #deps: Deps;
  #settings: Repository__Output;
  #uploadLimit: SpeedLimit;
  #downloadLimit: SpeedLimit;

  constructor(deps: Deps, settings: Repository__Output) {
    this.#deps = deps;
    this.#settings = settings;
    this.#uploadLimit = new SpeedLimit(deps.clock, settings.snapshot_bytes_per_sec);
    this.#downloadLimit = new SpeedLimit(deps.clock, settings.restore_bytes_per_sec);
  }

  /** Settings with the same identity differ only in how objects are uploaded and downloaded. */
  static identityOf(settings: Repository__Output): string {
    const { name, type, path, client, bucket, base_path, is_readonly, id } = settings;
    return JSON.stringify([name, type, path, client, bucket, base_path, is_readonly, id]);
  }

  get hasId(): boolean {
    return this.#settings.id !== undefined;
  }

  /** Undefined for the default. */
  get uploadIntervalMs(): number | undefined {
    return this.#settings.upload_interval_ms;
  }

  get clusterUuid(): string {
    return this.#deps.fence.record.clusterUuid;
  }

  /** @throws CallError `INVALID_ARGUMENT` if the node does not allow the location. */
  get store(): SealedStore {
    try {
      return this.#deps.findStore(locationOf(this.#settings));
    } catch (error) {
      throw invalid(textOf(error));
    }
  }

  update(settings: Repository__Output): void {
    const { clock } = this.#deps;
    if (settings.snapshot_bytes_per_sec !== this.#settings.snapshot_bytes_per_sec)
      this.#uploadLimit = new SpeedLimit(clock, settings.snapshot_bytes_per_sec);
    if (settings.restore_bytes_per_sec !== this.#settings.restore_bytes_per_sec)
      this.#downloadLimit = new SpeedLimit(clock, settings.restore_bytes_per_sec);
    this.#settings = settings;
  }

  /** Returns the stored size. */
  async write(key: string, content: Uint8Array, signal: AbortSignal): Promise<number> {
    await this.requireWritable(key, signal);
    return this.store.write(key, content, signal);
  }

  /** Like {@link write}, within the speed limit. */
  async upload(key: string, content: Uint8Array, signal: AbortSignal): Promise<number> {
    // Without this, the idle time before an object would pay for it.
    await this.#uploadLimit.take(0, signal);
    const storedBytes = await this.write(key, content, signal);
    await this.#uploadLimit.take(storedBytes, signal);
    return storedBytes;
  }

  /** Reads within the speed limit. @throws BadObjectError */
  async download(key: string, signal: AbortSignal): Promise<ReadObject> {
    await this.#downloadLimit.take(0, signal);
    const object = await this.read(key, signal);
    await this.#downloadLimit.take(object.storedBytes, signal);
    return object;
  }

  /** @throws BadObjectError, but never because of a missing mount. */
  async read(key: string, signal: AbortSignal): Promise<ReadObject> {
    try {
      return await this.store.read(key, signal);
    } catch (error) {
      const isFormat = key === formatKey(clusterOfKey(key));
      if (isMissing(error) && key.includes("/") && !isFormat) await this.requireFormat(key, signal);
      throw error;
    }
  }

  /** Returns the rest of each key in a folder that must have objects. */
  async namesIn(prefix: string, signal: AbortSignal): Promise<string[]> {
    const names: string[] = [];
    let page: string | undefined;
    do {
      const { keys, next } = await this.store.list({ prefix, isShallow: false, page }, signal);
      for (const key of keys) names.push(key.slice(prefix.length));
      if (keys.length === 0) await this.requireFormat(prefix, signal);
      page = next;
    } while (page !== undefined);
    if (names.length === 0) throw new Error(`the folder ${prefix} has disappeared`);
    return names;
  }

  async requireWritable(key: string, signal: AbortSignal): Promise<void> {
    this.requireOwn(key);
    if (key !== formatKey(this.clusterUuid)) await this.requireFormat(key, signal);
  }

  requireOwn(key: string): void {
    const { clusterUuid } = this;
    if (this.#settings.is_readonly) throw invalid(`[${this.#settings.name}] is read-only`);
    if (!key.startsWith(`${clusterUuid}/`) || key.split("/").includes("..")) {
      throw invalid(`${key} is outside the folder of cluster ${clusterUuid}`);
    }
  }

  /** Checks the folder of the cluster that has this key. */
  async requireFormat(key: string, signal: AbortSignal): Promise<void> {
    const [settings, clusterUuid] = [this.#settings, clusterOfKey(key)];
    const id = clusterUuid === this.clusterUuid ? settings.id : undefined;
    await this.#deps.checks.require({ settings, store: this.store, clusterUuid, id }, signal);
  }
}

function isMissing(error: unknown): boolean {
  return error instanceof BadObjectError && error.fault === "missing";
}

function locationOf(settings: Repository__Output): StoreLocation {
  const { type, path, client, bucket, base_path: basePath, storage_class: storageClass } = settings;
  if (type === "fs") return { type, path };
  if (type !== "s3") throw new Error(`this node does not support repositories of type [${type}]`);
  const { server_side_encryption: encryption, kms_key_id: kmsKeyId } = settings;
  const options = {
    ...(storageClass && { storageClass }),
    ...(encryption && { encryption, kmsKeyId }),
  };
  return { type, client, bucket, basePath, ...options };
}
