/** Reads manifests and chains at once, independently of the readers of the product. */
import { assertDefined } from "../../../src/common/base/assert.js";
import type { StoredDocument } from "../../../src/node/library/engine.js";
import {
  decodeEntry,
  type LogEntry,
  storedDocument,
} from "../../../src/node/library/replication/messages.js";
import {
  decodeChainHead,
  decodeItems,
  decodePage,
  headName,
  parseLogName,
  partName,
  runTag,
} from "../../../src/node/library/snapshots/chain-format.js";
import { manifestHeadKey } from "../../../src/common/repository/keys.js";
import type { IndexShards, ManifestHead } from "../../../src/common/repository/manifest.js";
import { linesAfter, nameOf, pathTo, type Point } from "./shard-model.js";

export interface StoredManifest {
  readonly head: ManifestHead;
  readonly indices: readonly IndexShards[];
}

/** Its methods throw if an object is missing. */
export class SnapshotReader {
  readonly usedKeys: Set<string> = new Set<string>();
  readonly #objects: ReadonlyMap<string, Uint8Array>;

  constructor(objects: ReadonlyMap<string, Uint8Array>) {
    this.#objects = objects;
  }

  manifest(folder: string): StoredManifest {
    const head = JSON.parse(this.#text([manifestHeadKey(folder)])) as ManifestHead;
    const parts = (name: string, length: number): string =>
      this.#text(Array.from({ length }, (_, at) => `${folder}${name}/${at}`));
    parts("state", head.statePartsCount);
    const lines = parts("shards", head.shardPartsCount).split("\n").slice(0, -1);
    return { head, indices: lines.map((line) => JSON.parse(line) as IndexShards) };
  }

  /** Returns the documents of the chain in this folder, without its log. */
  base(folder: string): StoredDocument[] {
    const { partsCount } = decodeChainHead(this.#read(folder + headName));
    const parts = Array.from({ length: partsCount }, (_, at) => this.#read(folder + partName(at)));
    return parts.flatMap(decodeItems).flatMap(decodePage).map(storedDocument);
  }

  /** Returns a line for each document that the chain in this folder has at the mark. */
  restore(folder: string, mark: Point): string[] {
    const { start } = decodeChainHead(this.#read(folder + headName));
    const writes = this.base(folder);
    const path = pathTo(mark).filter(({ position }) => position >= start.position);
    if (path[0]?.runId !== start.runId) throw new Error(`${folder} begins in another history`);
    const logs = logObjectsIn(this.#objects, folder);
    for (const point of path.slice(1)) {
      const { position } = point;
      const run = runTag(point.runId);
      const log = logs.find(
        (one) => one.run === run && one.first <= position && position <= one.last,
      );
      if (log === undefined) throw new Error(`${folder} lacks the entry ${nameOf(point)}`);
      const entry = entriesOf(this.#read(log.key))[position - log.first];
      const { documents } = assertDefined(entry, "an object has the entries in its key");
      writes.push(...documents.map(storedDocument));
    }
    return linesAfter(writes);
  }

  #text(keys: readonly string[]): string {
    return Buffer.concat(keys.map((key) => this.#read(key))).toString();
  }

  #read(key: string): Uint8Array {
    const content = this.#objects.get(key);
    if (content === undefined) throw new Error(`${key} is missing`);
    this.usedKeys.add(key);
    return content;
  }
}

interface LogRange {
  readonly key: string;
  readonly run: string;
  readonly first: number;
  readonly last: number;
}

export function logObjectsIn(objects: ReadonlyMap<string, unknown>, folder: string): LogRange[] {
  const keys = [...objects.keys()].filter((key) => key.startsWith(folder));
  return keys.flatMap((key) => {
    const log = parseLogName(key.slice(folder.length));
    return log ? { key, run: log.run, first: log.before.position + 1, last: log.position } : [];
  });
}

export function entriesOf(content: Uint8Array): LogEntry[] {
  return decodeItems(content).map((item) => decodeEntry(item).entry);
}
