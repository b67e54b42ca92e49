/**
 * The calls of DataService for single documents. A call waits for the primary of its shard, on
 * whichever node that is, because Go coordination nodes repeat no call.
 */
import { illegalArgument, RestError } from "../../../common/rest/errors.js";
import { assertDefined } from "../../../common/base/assert.js";
import type { Steps } from "../../../common/base/steps.js";
import type { DeleteDocumentRequest__Output as DeleteDocumentRequest } from "../../../common/generated/quidditch/data/DeleteDocumentRequest.js";
import type { DeleteDocumentResponse } from "../../../common/generated/quidditch/data/DeleteDocumentResponse.js";
import type { GetDocumentRequest__Output as GetDocumentRequest } from "../../../common/generated/quidditch/data/GetDocumentRequest.js";
import type { IndexDocumentResponse } from "../../../common/generated/quidditch/data/IndexDocumentResponse.js";
import { fieldHead } from "../../../common/net/protocol/field-heads.js";
import { dataMessages } from "../../../common/net/protocol/load.js";
import { nodeClock } from "../../library/async.js";
import type { IndexView } from "../../library/routing/cluster-view.js";
import { shardOf } from "../../library/routing/routing.js";
import { runToEnd } from "../../../common/base/steps.js";
import { visibleSourceOf } from "../requests/mapped-source.js";
import { sourceOf, textOf } from "../../search/blocks/body.js";
import { bulkItemsMax, itemBytes, largeTextLength } from "../limits.js";
import { errorOfFailure, itemError } from "../requests/errors.js";
import type { Hold } from "../requests/memory-budget.js";
import { largeTurn, runSliced } from "../requests/sliced.js";
import { applyWrites, type Write, type WriteDeps, type Written } from "../requests/writes.js";
import { sourceOfStruct } from "./struct-reader.js";
import { structOfSource } from "./struct-writer.js";
import type { BulkRequest, IndexRequest } from "./write-requests.js";

/** Of `GetDocumentResponse.document`. */
const documentTag = 0x1a;

export async function indexDocument(
  request: IndexRequest,
  deps: WriteDeps,
): Promise<IndexDocumentResponse> {
  const source = sourceOfStruct(request.document);
  const { version } = await writeOne(request, { action: "index", source }, deps);
  return { acknowledged: true, doc_id: request.doc_id, version };
}

export async function deleteDocument(
  request: DeleteDocumentRequest,
  deps: WriteDeps,
): Promise<DeleteDocumentResponse> {
  const { result } = await writeOne(request, { action: "delete" }, deps);
  return { acknowledged: true, found: result === "deleted" };
}

export async function getDocument(
  { index_name: name, shard_id: shard, doc_id: id }: GetDocumentRequest,
  { names, router }: WriteDeps,
  hold: Hold,
): Promise<Buffer> {
  const index = await names.forRead(name);
  requireShard(index, shard, id);
  const [first] = await router.read(index.name, [id], { onBytes: hold });
  const result = assertDefined(first, "the read has a result");
  if ("reason" in result) throw errorOfFailure(result, index);
  const encode = dataMessages.GetDocumentResponse.serialize;
  if (result.result === "missing") return encode({ found: false, doc_id: id });
  if (result.body.length > largeTextLength) await largeTurn();
  const document = structOfSource(runToEnd(visibleSourceOf(textOf(sourceOf(result.body)), index)));
  hold(document.length);
  const others = encode({ found: true, doc_id: id, version: result.version });
  return Buffer.concat([others, fieldHead(documentTag, document.length), document]);
}

/** Writes a long list in parts, which limits its memory. */
export async function bulkIndex(
  request: BulkRequest,
  deps: WriteDeps,
  hold: Hold,
): Promise<Buffer> {
  const startMs = performance.now();
  const index = await deps.names.forWrite(request.index_name);
  const encode = dataMessages.BulkIndexResponse.serialize;
  const parts: Buffer[] = [];
  let failedCount = 0;
  for (let hasMore = true; hasMore;) {
    // Later parts use the memory of the first, so a request with an effect is not rejected for it.
    const steps = nextWrites(request, index, parts.length === 0 ? hold : undefined);
    const writes = await runSliced(steps, nodeClock);
    const results = await applyWrites(deps, writes, {});
    const items = results.map((result, at) => ({
      acknowledged: !("error" in result),
      doc_id: writes[at]?.id ?? "",
      error: "error" in result ? result.error.message : "",
    }));
    for (const { error } of results.filter((result) => "error" in result)) {
      failedCount += 1;
      if (failedCount > bulkItemsMax) throw tooManyFailures(error);
    }
    parts.push(encode({ items }));
    hasMore = writes.length === bulkItemsMax;
  }
  const tookMs = Math.round(performance.now() - startMs);
  return Buffer.concat([...parts, encode({ has_errors: failedCount > 0, took_millis: tookMs })]);
}

/** Keeps the status, which tells the client if a repetition can succeed. */
function tooManyFailures({ statusCode, type, message }: RestError): RestError {
  const text =
    `more than ${bulkItemsMax} items have failed, and others may have been written; ` +
    `send smaller requests to see each error. One error is: ${message}`;
  return new RestError(statusCode, type, text);
}

function* nextWrites(
  { index_name: name, shard_id: shard, items }: BulkRequest,
  index: IndexView,
  hold: Hold | undefined,
): Steps<Write[]> {
  const writes: Write[] = [];
  while (writes.length < bulkItemsMax) {
    const item = items.next().value;
    if (item === undefined) break;
    hold?.(itemBytes);
    const { doc_id: id, document } = item;
    const write = { action: "index", index: name, id } as const;
    try {
      requireShard(index, shard, id);
      writes.push({ ...write, source: sourceOfStruct(document) });
    } catch (error) {
      writes.push({ ...write, error: itemError(error) });
    }
    yield;
  }
  return writes;
}

async function writeOne(
  { index_name: name, shard_id: shard, doc_id: id }: DeleteDocumentRequest,
  operation: Pick<Write, "action" | "source">,
  deps: WriteDeps,
): Promise<Written> {
  const index = await deps.names.forWrite(name);
  requireShard(index, shard, id);
  const [first] = await applyWrites(deps, [{ ...operation, index: name, id }], {});
  const result = assertDefined(first, "the write has a result");
  if ("error" in result) throw result.error;
  return result;
}

/** @throws RestError */
function requireShard({ name, shardsCount }: IndexView, shard: number, id: string): void {
  if (id === "") throw illegalArgument("doc_id is required");
  const expected = shardOf(id, shardsCount);
  if (shard === expected) return;
  throw illegalArgument(
    `this doc_id belongs to shard ${expected} of [${name}]; send it with that shard_id`,
  );
}
