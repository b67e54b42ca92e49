/** Applies the writes of one request, which can be for several indices. */
import { randomFillSync } from "node:crypto";

import { RestError } from "../../../common/rest/errors.js";
import { assertDefined } from "../../../common/base/assert.js";
import type { AssembledNode } from "../../library/assembly.js";
import { forEachLimited } from "../../../common/host/for-each-limited.js";
import type { Operation, Outcome } from "../../library/documents.js";
import type { IndexView } from "../../library/routing/cluster-view.js";
import { RequestScope } from "../../library/routing/request-scope.js";
import { shardOf } from "../../library/routing/routing.js";
import { createdIndicesCountMax, followedRolloversCountMax, sourceBytesMax } from "../limits.js";
import { ownSizing } from "../sizing.js";
import { blockedIndexOf, errorOfFailure, itemError } from "./errors.js";
import type { CreateIndex, IndexNames } from "./index-names.js";
import { withMappedFilter } from "./mapped-source.js";
import { exceedsMemory, type Hold } from "./memory-budget.js";
import { forEachSliced } from "./sliced.js";
import { isStaged, type StagedIndex, type StagedOutcome } from "./staged-writer.js";
import { StagedWriter, type UpdateOptions } from "./staged-writer.js";
import { streamCheckOf, type WriteCheck } from "./stream-writes.js";

export interface Write extends Operation, UpdateOptions {
  /** An index, an alias or a data stream. */
  readonly index: string;
  readonly requiresAlias?: boolean;
  /** Set if the request is invalid for this write alone. */
  readonly error?: RestError;
}

export interface Written {
  readonly index: IndexView;
  readonly result: "created" | "updated" | "deleted" | "not_found" | "noop";
  readonly sequence: number;
  readonly term: number;
  readonly version: number;
  /** Number of the active copies of the shard, as far as this node knows. */
  readonly copiesCount: number;
  /** The result of `selectSource`. */
  readonly sourceText?: string | undefined;
}

export interface NotWritten {
  readonly indexName: string;
  readonly error: RestError;
  /** True if the name has no open index for this kind of write. */
  readonly isUnrouted?: boolean;
}

export interface WriteDeps extends Pick<AssembledNode, "router" | "view" | "barrier"> {
  readonly names: IndexNames;
}

export interface WriteOptions {
  /** If omitted, a missing index is an error. */
  readonly create?: CreateIndex;
  readonly waitMs?: number | undefined;
  /** Counts the memory for the documents that updates read. */
  readonly hold?: Hold;
}

interface Target {
  readonly index: IndexView;
  readonly check: WriteCheck | undefined;
}

/** The writes to one index, with their positions in the request. */
interface Group {
  readonly index: IndexView;
  readonly positions: number[];
  readonly writes: Write[];
}

type Result = Written | NotWritten;

/** A write with one of these results has not been applied, and never will be. */
const refusals: ReadonlySet<Outcome["result"]> = new Set([
  "blocked",
  "closed",
  "no_index",
  "unavailable",
] as const);

/**
 * Returns one result for each write. Writes of one ID to one index apply in their order.
 *
 * A refused write follows a rollover of its alias or data stream. A write that may have been
 * applied never does, because the next index could not recognize the repetition.
 */
export async function applyWrites(
  deps: WriteDeps,
  writes: readonly Write[],
  options: WriteOptions,
  rolloversCount = 0,
): Promise<Result[]> {
  const results = new Array<Result>(writes.length);
  const groups = await groupsOf(deps, writes, options, results);
  const scope = new RequestScope();
  const runs = groups.map(async (group) => {
    const outcomes = await writeGroup(deps, group, options, scope);
    await forEachSliced(group.writes, (write, at) => {
      const outcome = assertDefined(outcomes[at], "each write has an outcome");
      const isSameError = "reason" in outcome && outcome === outcomes[at - 1];
      const shared = isSameError ? results[group.positions[at - 1] ?? 0] : undefined;
      results[group.positions[at] ?? 0] = shared ?? resultOf(deps, group.index, write, outcome);
    });
    const isRefused = outcomes.some(({ result }) => refusals.has(result));
    if (!isRefused || rolloversCount === followedRolloversCountMax) return;
    const rest = await rolledOverPartOf(deps, group, outcomes);
    if (rest.writes.length === 0) return;
    const repeated = await applyWrites(deps, rest.writes, options, rolloversCount + 1);
    for (const [at, result] of repeated.entries()) results[rest.positions[at] ?? 0] = result;
  });
  // A node that does not know a new index yet would omit it from a search for a pattern or alias.
  const version = groups.reduce((max, { index }) => Math.max(max, index.declaredVersion), 0);
  await Promise.all([...runs, version > 0 && deps.barrier.announce(version)]);
  return results;
}

/** Sets the results of the writes that are in no group. */
async function groupsOf(
  { names }: WriteDeps,
  writes: readonly Write[],
  { create, waitMs }: WriteOptions,
  results: Result[],
): Promise<Group[]> {
  const createIndex = create && ((name: string) => create(name, waitMs));
  const targets = await targetsOf(
    names,
    writes.filter((write) => !needsAlias(write)),
    (name, mayCreate) => names.forWrite(name, mayCreate ? createIndex : undefined),
  );
  const aliases = await targetsOf(names, writes.filter(needsAlias), (name) =>
    names.forAliasWrite(name),
  );
  const groups = new Map<string, Group>();
  await forEachSliced(writes, (write, position) => {
    const named = (needsAlias(write) ? aliases : targets).get(write.index);
    const target = write.error ?? assertDefined(named, "each name has a target");
    if (target instanceof RestError) {
      const blocked = blockedIndexOf(target);
      results[position] =
        blocked !== undefined
          ? { indexName: blocked, error: target }
          : { indexName: write.index, error: target, isUnrouted: write.error === undefined };
      return;
    }
    const { index, check } = target;
    const error = check?.(write) ?? memoryErrorOf(write);
    if (error !== undefined) {
      results[position] = { indexName: index.name, error, isUnrouted: true };
      return;
    }
    const group = groups.get(index.name) ?? { index, positions: [], writes: [] };
    groups.set(index.name, group);
    group.positions.push(position);
    group.writes.push(write);
  });
  return [...groups.values()];
}

/** Parsing can take 100 times the size of a document. One that no node accepts fails later. */
function memoryErrorOf({ source, upsert }: Write): RestError | undefined {
  const { documentBytesMax } = ownSizing();
  const bytes = Math.max(source?.length ?? 0, upsert?.length ?? 0);
  const isTooLarge = bytes > documentBytesMax && bytes <= sourceBytesMax;
  return isTooLarge ? exceedsMemory("document", documentBytesMax) : undefined;
}

function writeGroup(
  { router }: WriteDeps,
  { index: view, writes }: Group,
  { waitMs, hold }: WriteOptions,
  scope: RequestScope,
): Promise<StagedOutcome[]> {
  const { name, shardsCount } = view;
  const index: StagedIndex = {
    shardsCount,
    write: (operations) => router.write(name, operations, waitMs, scope),
    read: (ids, onBytes) => router.read(name, ids, { waitMs, scope, onBytes }),
  };
  if (!writes.some(isStaged)) return index.write(writes);
  const filtered = writes.map((write) =>
    write.selectSource === undefined
      ? write
      : { ...write, selectSource: withMappedFilter<never>(write.selectSource, view) },
  );
  return new StagedWriter(index, hold).apply(filtered);
}

/** Returns the refused writes whose name now has another write index. */
async function rolledOverPartOf(
  { names }: WriteDeps,
  { index, positions, writes }: Group,
  outcomes: readonly Outcome[],
): Promise<Omit<Group, "index">> {
  const isBlocked = outcomes.some(({ result }) => result === "blocked");
  const rolledOver = new Set<string>();
  const checks = [...new Set(writes.map((write) => write.index))].map(async (name) => {
    if (await names.hasRolledOver(name, index, isBlocked)) rolledOver.add(name);
  });
  await Promise.all(checks);
  const follows = (_: unknown, at: number): boolean =>
    refusals.has(outcomes[at]?.result ?? "unknown") && rolledOver.has(writes[at]?.index ?? "");
  return { positions: positions.filter(follows), writes: writes.filter(follows) };
}

/** As in OpenSearch, a deletion ignores `require_alias`. */
function needsAlias({ requiresAlias, action }: Write): boolean {
  return requiresAlias === true && action !== "delete";
}

async function targetsOf(
  names: IndexNames,
  writes: readonly Write[],
  find: (name: string, mayCreate: boolean) => Promise<IndexView>,
): Promise<ReadonlyMap<string, Target | RestError>> {
  // As in OpenSearch, deletions alone create no index, unless their version must be kept.
  const creates = new Map<string, boolean>();
  for (const { index, action, error, version } of writes) {
    const isStored = action !== "delete" || version !== undefined;
    if (error === undefined) creates.set(index, creates.get(index) === true || isStored);
  }
  const targets = new Map<string, Target | RestError>();
  // Without a master, each missing index would wait for one again.
  let outage: RestError | undefined;
  await forEachLimited(creates, createdIndicesCountMax, async ([name, mayCreate]) => {
    const index =
      (names.has(name) ? undefined : outage) ?? (await find(name, mayCreate).catch(itemError));
    if (index instanceof RestError) {
      if (index.statusCode >= 500) outage = index;
      targets.set(name, index);
    } else targets.set(name, { index, check: streamCheckOf(name, index) });
  });
  return targets;
}

function resultOf(
  { view }: WriteDeps,
  index: IndexView,
  write: Write,
  outcome: StagedOutcome,
): Result {
  const indexName = index.name;
  if (outcome.result === "invalid") {
    return { indexName, error: new RestError(400, outcome.type, outcome.reason) };
  }
  if ("reason" in outcome) return { indexName, error: errorOfFailure(outcome, index) };
  const { result, sequence, term, version, sourceText } = outcome;
  const shard = shardOf(write.id, index.shardsCount);
  if (result === "missing" || result === "conflict") {
    const details = { index: indexName, shard: String(shard), index_uuid: index.uuid };
    const [status, type, text] =
      result === "missing"
        ? ([404, "document_missing_exception", "document missing"] as const)
        : ([409, "version_conflict_engine_exception", conflictText(write, outcome)] as const);
    return { indexName, error: new RestError(status, type, `[${write.id}]: ${text}`, details) };
  }
  const copiesCount = Math.max(1, view.activeNodeIds(indexName, shard).length);
  const name = result === "unchanged" ? "noop" : result;
  return { index, result: name, sequence, term, version, copiesCount, sourceText };
}

function conflictText(
  { action, expected, version: given }: Write,
  { sequence, term, version }: Pick<Written, "sequence" | "term" | "version">,
): string {
  if (given !== undefined) {
    const relation = given.type === "external" ? "higher or equal to" : "higher than";
    return `version conflict, current version [${version}] is ${relation} the one provided [${given.value}]`;
  }
  if (expected === undefined && (action === "update" || action === "upsert")) {
    return "version conflict, other requests keep changing the document; repeat the update";
  }
  if (expected === undefined) {
    return `version conflict, document already exists (current version [${version}])`;
  }
  const found =
    term === 0
      ? "but no document was found"
      : `current document has seqNo [${sequence}] and primary term [${term}]`;
  return `version conflict, required seqNo [${expected.sequence}], primary term [${expected.term}]. ${found}`;
}

/** The characters of base64url, in the order of their codes. */
const idDigits = "-0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ_abcdefghijklmnopqrstuvwxyz";
/** Added to the time, so that an ID begins with a letter, and never looks like an option. */
const idOffsetMs = 11 * 2 ** 42;
const idText = Buffer.alloc(20);
const randomIdBytes = 9;
let idTimeMs = 0;
/** Random bytes for many IDs, because each call for them is slow. */
const randomBytes = Buffer.alloc(256 * randomIdBytes);
let usedBytes = randomBytes.length;

/**
 * Returns 20 characters, like OpenSearch: the time, and 72 random bits that no client can guess.
 * Later IDs sort higher, so a write can skip the segments of earlier ones.
 */
export function newDocumentId(): string {
  if (usedBytes === randomBytes.length) {
    randomFillSync(randomBytes);
    usedBytes = 0;
  }
  const nowMs = Date.now();
  if (nowMs !== idTimeMs) {
    idTimeMs = nowMs;
    writeIdDigits(0, Math.floor((idOffsetMs + nowMs) / 2 ** 24));
    writeIdDigits(4, (idOffsetMs + nowMs) % 2 ** 24);
  }
  for (let at = 8; at < idText.length; at += 4, usedBytes += 3)
    writeIdDigits(at, randomBytes.readUIntBE(usedBytes, 3));
  return idText.toString("latin1");
}

/** Writes 24 bits as four characters. */
function writeIdDigits(start: number, bits: number): void {
  for (let at = 0; at < 4; at++)
    idText[start + at] = idDigits.charCodeAt((bits >> (18 - 6 * at)) & 63);
}
