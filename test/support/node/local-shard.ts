/** One shard copy in the calling thread. The caller decides when its blocks and its mapping change. */
import { randomUUID } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { JsonObject } from "../../../src/common/base/canonical-json.js";
import { runToEnd } from "../../../src/common/base/steps.js";
import type { NewField, StoreBatch, StoredDocument } from "../../../src/node/library/engine.js";
import type { DraftedBatch } from "../../../src/node/search/blocks/batches.js";
import type { Slice } from "../../../src/node/search/aggregations/evaluate.js";
import { emptyRules, type IndexRules } from "../../../src/node/search/fields/index-rules.js";
import type { BlockSizes } from "../../../src/node/search/limits.js";
import {
  decodeRequest,
  decodeResult,
  encodeRequest,
  encodeResult,
} from "../../../src/node/search/queries/messages.js";
import type { ShardRequest, ShardResult } from "../../../src/node/search/queries/messages.js";
import { RequestError } from "../../../src/node/search/request-error.js";
import { Connection } from "../../../src/node/server/database/connection.js";
import { monotonicMs } from "../../../src/node/server/database/deadline.js";
import { createIfMissing, databaseNameOf } from "../../../src/node/server/database/files.js";
import { indexAll } from "../../../src/node/server/format-1/writing.js";
import {
  planImage,
  readImagePart,
  type ReadPart,
} from "../../../src/node/server/format-2/images.js";
import { newFields, bounds } from "../../../src/node/server/format-2/reading.js";
import { build, type Goal } from "../../../src/node/server/format-2/rebuilding.js";
import { forgetView } from "../../../src/node/server/format-2/views.js";
import { applyRebuilt } from "../../../src/node/server/format-2/writing.js";
import { formatAt } from "../../../src/node/server/sqlite/formats.js";
import { ParsedRules } from "../../../src/node/server/sqlite/parsed-rules.js";
import { preparerFor } from "../../../src/node/server/sqlite/prepare.js";
import { GrowingMapping } from "../../../src/master/state/mappings/growing-mapping.js";
import { propertiesOf, toMappingTree } from "../../../src/master/state/mappings/mapping.js";
import { parseMapping } from "../../../src/master/state/mappings/requested-mapping.js";
import type { IndexMetadata } from "../../../src/common/model/model.js";
import { checkAgainstSources } from "./segment-check.js";
import { tinyBlocks } from "./tiny-blocks.js";
import { ValueBounds } from "../../../src/node/server/sqlite/value-bounds.js";
import { type RangesCommand, encodeReply } from "../../../src/node/server/points/commands.js";
import type { ColumnName } from "../../../src/node/search/fields/rule.js";
import type { KeyRange } from "../../../src/node/search/fields/keys.js";

/** Returns a mapping as the masters store it. */
export function storedMapping(given: unknown): JsonObject {
  return toMappingTree(runToEnd(parseMapping(given)));
}

export class LocalShard {
  sizes: BlockSizes = tinyBlocks;
  /** If false, writes do not change the mapping. */
  hasMasters = true;
  /** If true, each new segment is compared with a build from its sources. */
  checksBuilds = false;
  readonly #folder = mkdtempSync(join(tmpdir(), "quidditch-shard-"));
  readonly #path: string;
  readonly #storeFormat: number;
  readonly #connections = new Map<string, Connection>();
  #parsed: ParsedRules;
  #nextSequence = 0;
  #buildsCount = 0;
  #storeId = randomUUID();
  #bounds = new ValueBounds();

  constructor(rules: Partial<IndexRules> = {}, storeFormat = 2) {
    this.#parsed = new ParsedRules({ ...emptyRules, ...rules });
    this.#storeFormat = storeFormat;
    this.#path = join(this.#folder, databaseNameOf(storeFormat));
    createIfMissing(this.#path, formatAt(this.#path).schema);
  }

  get rules(): IndexRules {
    return this.#parsed.rules;
  }

  change(rules: Partial<IndexRules>): void {
    this.#parsed = new ParsedRules({ ...this.rules, ...rules });
  }

  /** Returns `written`, or `type: reason`. */
  write(id: string, fields: object): string {
    const source = Buffer.from(JSON.stringify(fields));
    const prepared = preparerFor(this.#parsed)({ id, source, mergeInto: undefined });
    if (prepared.kind === "invalid") return `${prepared.type}: ${prepared.reason}`;
    if (prepared.kind !== "body") return prepared.kind;
    const { body, newFields: added } = prepared;
    this.apply({ documents: [{ id, body, sequence: this.#nextSequence++, term: 1, version: 1 }] });
    if (this.hasMasters && added !== undefined) this.#grow(added);
    return "written";
  }

  delete(id: string): void {
    const sequence = this.#nextSequence++;
    this.apply({ documents: [{ id, body: undefined, sequence, term: 1, version: 1 }] });
  }

  apply(changes: Partial<DraftedBatch>): void {
    const batch = { log: [], removedIds: [], documents: [], progress: "", ...changes };
    formatAt(this.#path).apply(this.#connection("writer"), batch, this.sizes);
    if (this.#storeFormat === 1) indexAll(this.#connection("writer"));
  }

  /** Continues with a new copy, which has received an image of this one. */
  moveByImage(bytesTarget: number): void {
    const source = this.#connection("writer");
    const plan = planImage(source);
    const parts: Uint8Array[] = [];
    for (let cursor: string | undefined = ""; cursor !== undefined;) {
      const read: ReadPart = readImagePart(source, plan, cursor, bytesTarget);
      parts.push(read.part);
      cursor = read.cursor;
    }
    this.restart();
    rmSync(this.#path);
    createIfMissing(this.#path, formatAt(this.#path).schema);
    for (const [at, bytes] of parts.entries())
      this.apply({ imagePart: { bytes, isFirst: at === 0, isLast: at === parts.length - 1 } });
  }

  /** Adds the fields of the stored documents to the mapping. */
  proposeFields(): void {
    this.#grow(newFields(this.#connection("searcher"), this.#parsed.mapping, this.sizes));
  }

  /** Returns a function that commits the result, and returns the next `belowNumber`. */
  build(goal: Goal): () => number | undefined {
    // Each shard gets segments of both formats.
    const format = goal.is === "conversion" || ++this.#buildsCount % 3 > 0 ? 3 : 2;
    const built = build(this.#connection("builder"), goal, this.#parsed.mapping, {
      sizes: this.sizes,
      format,
    });
    const segment = built?.rebuilt.segment;
    if (segment !== undefined && this.checksBuilds)
      checkAgainstSources(segment, this.#parsed.mapping, this.sizes);
    return () => {
      if (built !== undefined) applyRebuilt(this.#connection("writer"), built.rebuilt);
      return built?.belowNumber;
    };
  }

  seal(): void {
    this.build({ is: "sealing" })();
  }

  read(ids: readonly string[]): (StoredDocument | undefined)[] {
    return formatAt(this.#path).read(this.#connection("writer"), ids, Infinity);
  }

  scan(afterId: string): StoredDocument[] {
    return formatAt(this.#path).scan(this.#connection("writer"), afterId, Infinity);
  }

  /** Each searcher has its own connection, like a thread. */
  search(given: Partial<ShardRequest>, searcher = "searcher", slice?: Slice): ShardResult {
    const request = decodeRequest(encodeRequest({ size: 1000, includesSources: false, ...given }));
    const untilMs = monotonicMs() + (request.timeoutMs ?? Infinity);
    const options = {
      untilMs,
      sizes: this.sizes,
      includesUnindexed: false,
      storeId: this.#storeId,
      ...(slice && { slice }),
    };
    try {
      const connection = this.#connection(searcher);
      return decodeResult(
        encodeResult(
          formatAt(this.#path).search(connection, request, this.#parsed, options),
          request,
        ),
      );
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      return { kind: "rejected", type: error.type, reason: error.message };
    }
  }

  /** Returns the IDs of the hits with spaces between them, or `type: reason`. */
  find(query: unknown, sort: unknown = "_doc"): string {
    const result = this.search({ query, sort });
    return result.kind === "hits"
      ? result.hits.map(({ id }) => id).join(" ")
      : `${result.type}: ${result.reason}`;
  }

  /** Like {@link apply}, but the bounds notice it, and `during` runs before it ends. */
  applyInSteps(changes: Partial<StoreBatch>, during: () => Promise<unknown>): Promise<void> {
    return this.#bounds.during(async () => {
      await during();
      this.apply(changes);
    });
  }

  /** True if the bounds of its fields show that no document matches. */
  async excludes(command: RangesCommand): Promise<boolean> {
    const { mapping } = this.#parsed;
    const options = { untilMs: Infinity, sizes: this.sizes };
    const read = (column: ColumnName): Promise<KeyRange | undefined> =>
      Promise.resolve(bounds(this.#connection("searcher"), column, mapping, options));
    for (const range of this.#parsed.rangesOf(command))
      if (await this.#bounds.excludes(range, this.#parsed, read)) return true;
    return false;
  }

  async checkRanges(command: RangesCommand): Promise<Uint8Array> {
    const isEmpty = this.find({ match_all: {} }) === "";
    const isExcluded = await this.excludes(command);
    return encodeReply({
      kind: "done",
      digest: this.#parsed.mapping.digest,
      isEmpty,
      ...(isExcluded && { isExcluded }),
    });
  }

  restart(): void {
    [this.#storeId, this.#bounds] = [randomUUID(), new ValueBounds()];
    for (const connection of this.#connections.values()) {
      forgetView(connection);
      connection.database.close();
    }
    this.#connections.clear();
  }

  remove(): void {
    this.restart();
    rmSync(this.#folder, { recursive: true });
  }

  #connection(role: string): Connection {
    let connection = this.#connections.get(role);
    if (connection === undefined) {
      connection = new Connection(this.#path);
      connection.database.exec("PRAGMA synchronous = OFF");
      this.#connections.set(role, connection);
    }
    return connection;
  }

  #grow(fields: readonly NewField[]): void {
    const { mapping, settings } = this.rules;
    const index = { mappings: JSON.stringify(mapping), settings: { custom: settings } };
    const growing = runToEnd(GrowingMapping.of(index as IndexMetadata));
    for (const { name, mappingJson, isMixed } of fields) {
      const { field } = propertiesOf(
        storedMapping({ properties: { field: JSON.parse(mappingJson) as unknown } }),
      );
      growing.add({ name, mapping: JSON.stringify(field), isMixed });
    }
    this.change({ mapping: runToEnd(growing.tree()) });
  }
}
