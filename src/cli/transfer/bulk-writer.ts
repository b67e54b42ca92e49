/** Sends the documents of a file in bulk requests, each of which is safe to repeat. */
import { documentsOf } from "./bulk-file.js";
import type { CheckedFile } from "./file-check.js";
import { batchBytes, batchDocumentsCountMax } from "./limits.js";
import { type ErrorBody, pathOf, reasonOf, ResponseError, type RestClient } from "./rest-client.js";

interface Batch {
  body: string;
  /** Line of each document in the file. */
  readonly lineNumbers: number[];
}

interface BulkResponse {
  readonly items: readonly {
    readonly index: { readonly _id: string; readonly status: number; readonly error?: ErrorBody };
  }[];
}

export async function* batchesOf(file: CheckedFile, skippedCount: number): AsyncGenerator<Batch> {
  let batch: Batch = { body: "", lineNumbers: [] };
  let count = 0;
  for await (const { options, source } of documentsOf(file.path, file.header)) {
    if (++count <= skippedCount) continue;
    // With IDs from the server, a repeated request would store its documents twice.
    const _id = options["_id"] ?? `${file.digest.slice(0, 12)}${count}`;
    batch.body += `${JSON.stringify({ index: { ...options, _id } })}\n${source.text}\n`;
    batch.lineNumbers.push(source.number);
    if (batch.body.length >= batchBytes || batch.lineNumbers.length >= batchDocumentsCountMax) {
      yield batch;
      batch = { body: "", lineNumbers: [] };
    }
  }
  if (batch.body !== "") yield batch;
}

/** Returns a message for each invalid document. @throws FatalError for any other failure. */
export function writeBatch(client: RestClient, index: string, batch: Batch): Promise<string[]> {
  return client.repeat(async () => {
    const response = await client.send(`POST ${pathOf(index)}/_bulk`, batch.body);
    const { items } = JSON.parse(response) as BulkResponse;
    return items.flatMap(({ index: { _id, status, error } }, at) => {
      if (error === undefined) return [];
      const text = `line ${batch.lineNumbers[at]}, document [${_id}]: ${reasonOf(error)}`;
      if (status === 400 || status === 413) return [text];
      throw new ResponseError(status, text);
    });
  });
}
