/**
 * Imitates the older data node, which is written in Go, for `quidditch-devnode --mode go`. Its
 * defects are included:
 *
 * - The files of a deleted shard stay, and the shard exists again after a restart.
 * - A shard that was deleted cannot be created again in the same process.
 * - Roles and document counts are lost at a restart.
 * - Shards are never copied.
 *
 * Unlike the original, it rejects index names that lead out of the data directory, and every search
 * finds all documents.
 */
import { join } from "node:path";

import { status } from "@grpc/grpc-js";

import type { Logger } from "../../common/base/log.js";
import type { DataNodeStats } from "../../common/generated/quidditch/data/DataNodeStats.js";
import type { ShardInfo } from "../../common/generated/quidditch/data/ShardInfo.js";
import type { ShardStats } from "../../common/generated/quidditch/data/ShardStats.js";
import { Mutex } from "../library/async.js";
import { CallError, invalid } from "../library/call-error.js";
import type { NodeFiles } from "../library/files.js";
import type { DataCalls, WireShardName } from "../library/network/calls.js";
import type { DevNodeBehaviour, DocumentCalls } from "./document-calls.js";
import { checkDocument, DocumentLog } from "./document-log.js";
import type { FaultGate } from "./faults.js";
import type { DevNodeOptions } from "./options.js";

interface ShardSpec {
  readonly indexName: string;
  readonly shard: number;
  readonly isPrimary: boolean;
}

interface GoShard extends ShardSpec {
  readonly log: DocumentLog;
  /** Number of writes since the shard was opened. */
  docsCount: number;
}

interface GoNodeDeps {
  readonly options: Pick<DevNodeOptions, "nodeId" | "dataDir" | "maxShards">;
  readonly files: NodeFiles;
  readonly gate: FaultGate;
  readonly logger: Logger;
}

export class GoNode implements DevNodeBehaviour {
  readonly capabilities: readonly string[] = [];
  readonly processUuid = undefined;
  readonly #deps: GoNodeDeps;
  readonly #shards = new Map<string, GoShard>();
  /** Folders that this process has opened, including those of deleted shards. */
  readonly #openedFolders = new Set<string>();
  readonly #requestMutex = new Mutex();

  private constructor(deps: GoNodeDeps) {
    this.#deps = deps;
  }

  static async open(deps: GoNodeDeps): Promise<GoNode> {
    const { files, options, logger } = deps;
    const node = new GoNode(deps);
    await files.makeDirectory(options.dataDir);
    for (const index of await files.list(options.dataDir)) {
      for (const folder of await namesIn(files, join(options.dataDir, index))) {
        const shard = /^shard_(\d{1,9})$/.exec(folder)?.[1];
        if (shard === undefined) continue;
        await node.#open({ indexName: index, shard: Number(shard), isPrimary: false });
      }
    }
    logger.info({ event: "shards-loaded", shards: node.#shards.size }, "Shards are loaded");
    return node;
  }

  get data(): DataCalls {
    const acknowledge = (request: WireShardName): { acknowledged: boolean } => {
      this.#get(request);
      return { acknowledged: true };
    };
    return {
      CreateShard: async (request) => {
        this.#deps.gate.passCreate();
        const { index_name: indexName, shard_id: shard } = request;
        checkFolderName(indexName);
        if (shard < 0) throw invalid("shard_id must be non-negative");
        await this.#requestMutex.run(() =>
          this.#create({ indexName, shard, isPrimary: request.is_primary }),
        );
        return { acknowledged: true, shard_key: keyOf(indexName, shard) };
      },
      DeleteShard: async (request) => {
        if (request.index_name === "") throw invalid("index name is required");
        await this.#requestMutex.run(() => this.#delete(request.index_name, request.shard_id));
        return { acknowledged: true };
      },
      GetShardInfo: (request) => infoOf(this.#get(request)),
      GetShardStats: (request) => statsOf(this.#get(request)),
      RefreshShard: acknowledge,
      FlushShard: acknowledge,
      GetNodeStats: (request) => this.#nodeStats(request.include_shards),
      Search: (request) => {
        const { log } = this.#get(request);
        return { hits: { total: { value: log.all().length } } };
      },
      UpdateShard: () => unknownMethod("UpdateShard"),
    };
  }

  get documents(): DocumentCalls {
    return {
      PutDocument: async (request) => {
        checkDocument(request.document_id, request.body);
        const shard = this.#get(request);
        const sequence = shard.log.lastSequence + 1;
        const { document_id: id, body } = request;
        await shard.log.put({ id, body, term: 0, sequence });
        shard.docsCount += 1;
        return { sequence, primary_term: 0 };
      },
      GetDocument: (request) => {
        const shard = this.#get(request);
        const found = shard.log.get(request.document_id);
        return found === undefined ? { found: false } : { found: true, body: found.body };
      },
      ListDocuments: (request) => {
        const shard = this.#get(request);
        return { document_ids: shard.log.all().map((document) => document.id) };
      },
      ReplicateDocument: () => unknownMethod("ReplicateDocument"),
      Recover: () => unknownMethod("Recover"),
    };
  }

  heartbeatStats(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  onRegistered(): void {
    // The Go node has no work that waits for its registration.
  }

  halt(): void {
    // There is no background work.
  }

  prepareStop(): Promise<void> {
    return Promise.resolve();
  }

  async close(): Promise<void> {
    await this.#requestMutex.idle();
    await Promise.all([...this.#shards.values()].map((shard) => shard.log.close()));
  }

  async #create(spec: ShardSpec): Promise<void> {
    const key = keyOf(spec.indexName, spec.shard);
    const { maxShards } = this.#deps.options;
    if (this.#shards.has(key)) throw cannotCreate(`shard ${key} already exists`);
    if (maxShards > 0 && this.#shards.size >= maxShards) {
      throw cannotCreate(`max shards limit reached (${maxShards})`);
    }
    const path = this.#path(spec.indexName, spec.shard);
    if (this.#openedFolders.has(path)) {
      throw cannotCreate(`failed to create Diagon shard: shard at path ${path} already exists`);
    }
    await this.#open(spec);
  }

  async #delete(indexName: string, number: number): Promise<void> {
    const key = keyOf(indexName, number);
    const shard = this.#shards.get(key);
    if (shard === undefined) {
      throw new CallError(status.INTERNAL, `failed to delete shard: shard ${key} not found`);
    }
    this.#shards.delete(key);
    await shard.log.close();
  }

  async #open(spec: ShardSpec): Promise<void> {
    const path = this.#path(spec.indexName, spec.shard);
    await this.#deps.files.makeDirectory(path);
    const log = await DocumentLog.open(this.#deps.files, join(path, "documents.log"));
    this.#openedFolders.add(path);
    this.#shards.set(keyOf(spec.indexName, spec.shard), { ...spec, log, docsCount: 0 });
  }

  #get(name: WireShardName): GoShard {
    const key = keyOf(name.index_name, name.shard_id);
    const shard = this.#shards.get(key);
    if (shard !== undefined) return shard;
    throw new CallError(status.NOT_FOUND, `shard not found: shard ${key} not found`);
  }

  #path(indexName: string, shard: number): string {
    return join(this.#deps.options.dataDir, indexName, `shard_${shard}`);
  }

  #nodeStats(includeShards: boolean): DataNodeStats {
    const shards = [...this.#shards.values()];
    return {
      node_id: this.#deps.options.nodeId,
      total_shards: shards.length,
      total_docs: shards.reduce((total, shard) => total + shard.docsCount, 0),
      shards: includeShards ? shards.map(statsOf) : [],
    };
  }
}

function keyOf(indexName: string, shard: number): string {
  return `${indexName}:${shard}`;
}

function checkFolderName(indexName: string): void {
  if (indexName === "") throw invalid("index name is required");
  const isFolder = indexName !== "." && indexName !== ".." && !/[/\0]/.test(indexName);
  if (!isFolder || Buffer.byteLength(indexName) > 255) {
    throw invalid(`index name '${indexName}' is not the name of a folder`);
  }
}

function cannotCreate(why: string): CallError {
  return new CallError(status.INTERNAL, `failed to create shard: ${why}`);
}

function unknownMethod(name: string): never {
  throw new CallError(status.UNIMPLEMENTED, `unknown method ${name}`);
}

function infoOf(shard: GoShard): ShardInfo {
  const now = Date.now();
  const stamp = { seconds: Math.floor(now / 1000), nanos: (now % 1000) * 1_000_000 };
  return {
    ...statsOf(shard),
    state: "SHARD_STATE_STARTED",
    created_at: stamp,
    last_updated: stamp,
  };
}

function statsOf(shard: GoShard): ShardStats {
  return {
    index_name: shard.indexName,
    shard_id: shard.shard,
    is_primary: shard.isPrimary,
    docs_count: shard.docsCount,
  };
}

/** Returns no names for a file, such as the lock of the data directory, or for a broken link. */
async function namesIn(files: NodeFiles, path: string): Promise<readonly string[]> {
  try {
    return await files.list(path);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ENOTDIR" || code === "ENOENT") return [];
    throw error;
  }
}
