/** Bulk-indexes and searches with OpenSearch's own clients, which keep their default retries. */
import { once } from "node:events";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";

import { Client } from "@opensearch-project/opensearch";

import type { DebianPackage } from "../debian-packages.js";
import { startPython } from "../opensearch-clients.js";

export interface LoadPlan {
  readonly urls: readonly string[];
  readonly index: string;
  readonly documents: AsyncIterable<DebianPackage>;
  /** After indexing, the client searches the package descriptions for this word. */
  readonly word: string;
}

/** A bulk load in progress. */
export interface Load {
  acknowledgedCount(): number;
  /** IDs of the documents that match `word`. Rejects if the client failed to write a document. */
  readonly matchingIds: Promise<readonly string[]>;
}

export function loadWithPython({ urls, index, documents, word }: LoadPlan): Load {
  const child = startPython("load.py", [index, word, ...urls]);
  let acknowledgedCount = 0;
  let hitIds: readonly string[] = [];
  // load.py prints one JSON line per acknowledged document. Only its last line has `found`.
  createInterface({ input: child.stdout }).on("line", (line) => {
    const { found } = JSON.parse(line) as { readonly found?: readonly string[] };
    if (found === undefined) acknowledgedCount += 1;
    else hitIds = found;
  });
  const input = Readable.from(documents).map((document) => `${JSON.stringify(document)}\n`);
  // A broken pipe is ignored, because the script's exit status reports the failure.
  pipeline(input, child.stdin).catch(() => undefined);
  const result = Promise.all([text(child.stderr), once(child, "close")]).then(([stderr]) => {
    if (child.exitCode !== 0) throw new Error(`load.py failed: ${stderr.slice(0, 4000)}`);
    return hitIds;
  });
  return { acknowledgedCount: () => acknowledgedCount, matchingIds: result };
}

export function loadWithJavaScript({ urls, index, documents, word }: LoadPlan): Load {
  const client = new Client({ nodes: [...urls] });
  const dropped: unknown[] = [];
  const bulk = client.helpers.bulk<DebianPackage>({
    datasource: Readable.from(documents),
    // About 500 documents per request, as in load.py. The default would send all in one request.
    flushBytes: 125_000,
    onDocument: ({ name }) => ({ index: { _index: index, _id: name } }),
    onDrop: (item) => dropped.push(item),
  });
  const searchAfterBulk = async (): Promise<readonly string[]> => {
    await bulk;
    if (dropped.length > 0) throw new Error(`failed to index ${JSON.stringify(dropped[0])}`);
    const query = { match: { description: word } };
    const { body } = await client.search({ index, body: { query, size: 10_000 } });
    return body.hits.hits.map((hit) => hit._id ?? "");
  };
  return {
    acknowledgedCount: () => bulk.stats.successful,
    matchingIds: searchAfterBulk().finally(() => client.close()),
  };
}
