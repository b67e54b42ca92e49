/**
 * The calls of DataService for single documents. A call waits for the primary of its shard, on
 * whichever node that is, because Go coordination nodes repeat no call.
 */
import { illegalArgument } from "../../api/rest/errors.js";
import { assertDefined } from "../../base/assert.js";
import type { BulkIndexRequest__Output as BulkIndexRequest } from "../../generated/quidditch/data/BulkIndexRequest.js";
import type { BulkIndexResponse } from "../../generated/quidditch/data/BulkIndexResponse.js";
import type { DeleteDocumentRequest__Output as DeleteDocumentRequest } from "../../generated/quidditch/data/DeleteDocumentRequest.js";
import type { DeleteDocumentResponse } from "../../generated/quidditch/data/DeleteDocumentResponse.js";
import type { GetDocumentRequest__Output as GetDocumentRequest } from "../../generated/quidditch/data/GetDocumentRequest.js";
import type { GetDocumentResponse } from "../../generated/quidditch/data/GetDocumentResponse.js";
import type { IndexDocumentRequest__Output as IndexDocumentRequest } from "../../generated/quidditch/data/IndexDocumentRequest.js";
import type { IndexDocumentResponse } from "../../generated/quidditch/data/IndexDocumentResponse.js";
import type { IndexView } from "../../node-library/routing/cluster-view.js";
import { shardOf } from "../../node-library/routing/routing.js";
import { sourceOf, textOf } from "../documents/body.js";
import { largeTextLength } from "../limits.js";
import { errorOfFailure, itemError } from "../requests/errors.js";
import type { Hold } from "../requests/memory-budget.js";
import { largeTurn } from "../requests/sliced.js";
import { applyWrites, type Write, type WriteDeps, type Written } from "../requests/writes.js";
import { sourceOfStruct, structOfSource } from "./struct.js";

export async function indexDocument(
  request: IndexDocumentRequest,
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
): Promise<GetDocumentResponse> {
  const index = await names.forRead(name);
  requireShard(index, shard, id);
  const [first] = await router.read(index.name, [id], { onBytes: hold });
  const result = assertDefined(first, "the read has a result");
  if ("reason" in result) throw errorOfFailure(result, index);
  if (result.result === "missing") return { found: false, doc_id: id };
  if (result.body.length > largeTextLength) await largeTurn();
  const document = structOfSource(textOf(sourceOf(result.body)));
  return { found: true, doc_id: id, document, version: result.version };
}

export async function bulkIndex(
  { index_name: name, shard_id: shard, items }: BulkIndexRequest,
  deps: WriteDeps,
): Promise<BulkIndexResponse> {
  const startMs = performance.now();
  const index = await deps.names.forWrite(name);
  const writes = items.map(({ doc_id: id, document }): Write => {
    const write = { action: "index", index: index.name, id } as const;
    try {
      requireShard(index, shard, id);
      return { ...write, source: sourceOfStruct(document) };
    } catch (error) {
      return { ...write, error: itemError(error) };
    }
  });
  const errors = (await applyWrites(deps, writes, {})).map((result) =>
    "error" in result ? result.error.message : "",
  );
  return {
    has_errors: errors.some((error) => error !== ""),
    items: errors.map((error, at) => ({
      acknowledged: error === "",
      doc_id: writes[at]?.id ?? "",
      error,
    })),
    took_millis: Math.round(performance.now() - startMs),
  };
}

async function writeOne(
  { index_name: name, shard_id: shard, doc_id: id }: DeleteDocumentRequest,
  operation: Pick<Write, "action" | "source">,
  deps: WriteDeps,
): Promise<Written> {
  const index = await deps.names.forWrite(name);
  requireShard(index, shard, id);
  const [first] = await applyWrites(deps, [{ ...operation, index: index.name, id }], {});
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
