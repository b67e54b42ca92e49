/**
 * Decides the outcomes of a batch of write requests on the primary, and turns each request into one
 * log entry. It changes nothing.
 */
import { assertDefined } from "../../../common/base/assert.js";
import type { Prepare, Prepared, Proposal, StoredDocument, NewField } from "../engine.js";
import type { EarlyResults } from "./early-preparation.js";
import { baseActionOf, isOutdated } from "./external-versions.js";
import type { LogPoint } from "./history.js";
import { bodyBytesMax, idBytesMax, objectBytes, overheadBytes, sourceBytesMax } from "./limits.js";
import {
  bufferOf,
  bytesOfErrors,
  type EncodedEntry,
  encodeEntry,
  endOf,
  type Request,
  type WireDocument,
  noBytes,
  type WireOperation,
  type WireOutcome,
} from "./messages.js";
import type { ShardLog } from "./shard-log.js";
import type { WorkSlices } from "./work-slices.js";
import { collectField } from "./field-queue.js";

const actions = ["index", "create", "update", "upsert", "delete"];
/** Encoding an entry with more outcomes needs a whole slice. */
const largeEntryOutcomesCount = 2000;

export interface BatchContext {
  readonly log: ShardLog;
  readonly prepare: Prepare;
  /** If omitted, the batch never pauses. */
  readonly slices?: WorkSlices;
  readonly runId: string;
  readonly term: number;
  readonly timeMs: number;
  readonly bytesTarget: number;
}

/** A document or marker. Its body is dropped if the batch has read too many bytes. */
interface Known extends Omit<StoredDocument, "id"> {
  readonly exists: boolean;
}

const absent: Known = { sequence: 0, term: 0, version: 0, body: undefined, exists: false };

export class WriteBatch {
  readonly entries: EncodedEntry[] = [];
  /** The new fields of the accepted documents, by name. */
  readonly newFields: Map<string, NewField> = new Map<string, NewField>();
  /** IDs of the requests with these documents. */
  readonly guessingIds: Set<string> = new Set<string>();
  readonly #context: BatchContext;
  readonly #known = new Map<string, Known>();
  #end: LogPoint;

  constructor(context: BatchContext) {
    this.#context = context;
    this.#end = context.log.progress.end;
  }

  get end(): LogPoint {
    return this.#end;
  }

  /** Reads the present versions of the documents that can exist. Must precede {@link add}. */
  async load(documentIds: readonly string[]): Promise<void> {
    const { log, bytesTarget } = this.#context;
    let ids = [...new Set(documentIds)].filter((id) => idProblem(id) === undefined);
    for (let isFirst = true; ids.length > 0; isFirst = false) {
      const wanted = ids;
      const results = await log.use((store) => store.read(wanted, bytesTarget));
      for (const document of results) {
        if (document === undefined) continue;
        const { body } = document;
        const known = { ...document, exists: body !== undefined };
        this.#known.set(document.id, isFirst ? known : { ...known, body: undefined });
      }
      ids = ids.slice(results.length);
    }
  }

  /**
   * Returns the outcomes of the first operations, until the entry is full. A request without an
   * effect gets no entry, unless an earlier attempt can still arrive: that one must not be applied.
   */
  async add(request: Request<"Write">, early: EarlyResults = []): Promise<WireOutcome[]> {
    const { bytesTarget, slices } = this.#context;
    const outcomes: WireOutcome[] = [];
    const documents: WireDocument[] = [];
    let bytes = 0;
    for (const operation of request.operations) {
      if (bytes >= bytesTarget) break;
      const known = this.#known.get(operation.id) ?? absent;
      let ready = early[outcomes.length];
      let proposal: Proposal | undefined;
      if (ready === undefined) {
        const mergeInto = isMerged(operation, known)
          ? await this.#bodyOf(operation.id, known)
          : undefined;
        proposal = { id: operation.id, source: operation.source, mergeInto };
        const running = this.#inBackground(proposal);
        if (running !== undefined) ready = await running;
        while (slices?.isSpentFor(this) === true) await slices.next();
      }
      const decision = decide(operation, known, ready ?? this.#preparationOf(proposal));
      if ("body" in decision) {
        this.#noteFields(request, decision.newFields);
        const document = this.#write(operation, known, decision.body, documents.length);
        documents.push(document);
        outcomes.push(outcomeOf(decision.result, document));
        bytes += overheadBytes + document.id.length + document.body.length;
      } else {
        const outcome = { ...outcomeOf("", known), ...decision };
        outcomes.push(outcome);
        // An update without an effect has still parsed its document, which blocks the event loop.
        bytes += bytesOfErrors([outcome]) + mergedBytesOf(proposal);
      }
    }
    if (documents.length > 0 || request.is_retry)
      await this.#addEntry(request, outcomes, documents);
    return outcomes;
  }

  /** @param offset Number of the earlier documents in its entry. */
  #write(
    operation: WireOperation,
    known: Known,
    body: Uint8Array | undefined,
    offset: number,
  ): WireDocument {
    const sequence = this.#end.sequence + offset;
    // The highest version stays, because no later one would be exact.
    const { id, version = Math.min(known.version + 1, Number.MAX_SAFE_INTEGER) } = operation;
    const { term } = this.#context;
    this.#known.set(id, { sequence, term, version, body, exists: body !== undefined });
    return { id, sequence, term, version, body: bufferOf(body ?? noBytes) };
  }

  async #addEntry(
    request: Request<"Write">,
    outcomes: WireOutcome[],
    documents: WireDocument[],
  ): Promise<void> {
    const { runId, term, timeMs, slices } = this.#context;
    if (outcomes.length > largeEntryOutcomesCount) await slices?.next();
    while (slices?.isSpentFor(this) === true) await slices.next();
    const names = { run_id: runId, request_id: request.request_id };
    const entry = { ...names, start: this.#end, term, time_ms: timeMs, outcomes, documents };
    this.entries.push(slices?.run(this, () => encodeEntry(entry)) ?? encodeEntry(entry));
    this.#end = endOf(entry);
  }

  #inBackground(proposal: Proposal): Promise<Prepared> | undefined {
    if (proposal.source.length > sourceBytesMax) return undefined;
    return this.#context.prepare.inBackground?.(proposal);
  }

  #preparationOf(given: Proposal | undefined): () => Prepared {
    const { prepare, slices } = this.#context;
    const proposal = assertDefined(given, "each operation is prepared early or has a proposal");
    return () =>
      slices?.run(this, () => prepared(prepare, proposal)) ?? prepared(prepare, proposal);
  }

  #noteFields(request: Request<"Write">, fields: readonly NewField[] | undefined): void {
    if (fields === undefined) return;
    if (fields.length > 0) this.guessingIds.add(request.request_id);
    for (const field of fields) collectField(this.newFields, field);
  }

  async #bodyOf(id: string, { body }: Known): Promise<Uint8Array> {
    if (body !== undefined) return body;
    const [document] = await this.#context.log.use((store) => store.read([id], bodyBytesMax));
    return assertDefined(document?.body, "only this batch changes the copy");
  }
}

export function operationBytes({ id, source }: WireOperation): number {
  return overheadBytes + id.length + source.length;
}

export function requestBytes(operations: readonly WireOperation[]): number {
  return operations.reduce((sum, operation) => sum + operationBytes(operation), 0);
}

/** Many small operations need much more memory than their size in a message. */
export function memoryBytes(operations: readonly WireOperation[]): number {
  return requestBytes(operations) + operations.length * objectBytes;
}

/** Returns the outcome of an operation that no primary would accept. */
export function rejectionOf(operation: WireOperation): WireOutcome | undefined {
  const { id, source } = operation;
  const action = baseActionOf(operation);
  const reason =
    idProblem(id) ??
    (source.length > sourceBytesMax ? tooLarge(source.length, sourceBytesMax) : undefined) ??
    (actions.includes(action) ? undefined : `unknown action: ${action.slice(0, 40)}`);
  return reason === undefined ? undefined : { ...outcomeOf("", absent), ...invalid(reason) };
}

type Decision =
  | {
      readonly result: string;
      readonly body: Uint8Array | undefined;
      readonly newFields?: readonly NewField[] | undefined;
    }
  | (Partial<WireOutcome> & { readonly result: string });

/** Follows OpenSearch, in which deleting a missing document is an operation, too. */
function decide(
  operation: WireOperation,
  known: Known,
  prepare: Prepared | (() => Prepared),
): Decision {
  const rejection = rejectionOf(operation);
  if (rejection !== undefined) return rejection;
  const action = baseActionOf(operation);
  if (action === "update" && !known.exists) return { result: "missing" };
  const hasConflict = isConflict(operation, known);
  // A whole document is validated before its condition is checked.
  if (hasConflict && action !== "index" && action !== "create") return { result: "conflict" };
  if (action === "delete") {
    return { result: known.exists ? "deleted" : "not_found", body: undefined };
  }
  const found = typeof prepare === "function" ? prepare() : prepare;
  if (found.kind === "invalid") return invalid(found.reason, found.type);
  if (hasConflict) return { result: "conflict" };
  return found.kind === "unchanged" ? { result: "unchanged" } : decideBody(found, known);
}

function decideBody(
  { body, newFields }: Extract<Prepared, { kind: "body" }>,
  known: Known,
): Decision {
  if (body.length === 0) return invalid("the document is empty");
  if (body.length > bodyBytesMax) return invalid(tooLarge(body.length, bodyBytesMax));
  return { result: known.exists ? "updated" : "created", body, newFields };
}

function mergedBytesOf(proposal: Proposal | undefined): number {
  return proposal?.mergeInto?.length ?? 0;
}

function isMerged({ action }: WireOperation, { exists }: Known): boolean {
  return exists && (action === "update" || action === "upsert");
}

function isConflict(operation: WireOperation, known: Known): boolean {
  const { action, if_sequence: sequence, if_term: term } = operation;
  if ((action === "create" || operation.has_new_id === true) && known.exists) return true;
  if (operation.version !== undefined && known !== absent && isOutdated(operation, known.version))
    return true;
  if (sequence === undefined && term === undefined) return false;
  return !known.exists || known.sequence !== sequence || known.term !== term;
}

/** An error for one document must not fail the other requests of the batch. */
function prepared(prepare: Prepare, proposal: Proposal): Prepared {
  try {
    return prepare(proposal);
  } catch (error) {
    return { kind: "invalid", type: "exception", reason: String(error) };
  }
}

function outcomeOf(result: string, known: Omit<Known, "exists">): WireOutcome {
  const { sequence, term, version } = known;
  return { result, sequence, term, version, error_type: "", reason: "" };
}

function invalid(reason: string, type = "illegal_argument_exception"): Decision {
  return { result: "invalid", error_type: type, reason: reason.slice(0, reasonLengthMax) };
}

const reasonLengthMax = 500;

function tooLarge(bytes: number, bytesMax: number): string {
  return `the document has ${bytes} bytes, but the limit is ${bytesMax}; split it`;
}

export function idProblem(id: string): string | undefined {
  if (id === "") return "the ID of the document is empty";
  if (!id.isWellFormed()) return "the ID of the document is not valid Unicode";
  if (3 * id.length <= idBytesMax) return undefined;
  const bytes = Buffer.byteLength(id);
  if (bytes <= idBytesMax) return undefined;
  return `the ID of the document has ${bytes} bytes, but the limit is ${idBytesMax}`;
}
