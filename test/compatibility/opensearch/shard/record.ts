/**
 * Records the responses of a real OpenSearch to cases.ts. It creates one index, and deletes it.
 *
 *     npx node --import ./test/support/ts-imports.mjs test/compatibility/opensearch/shard/record.ts URL
 */
import { writeFileSync } from "node:fs";
import { parseJson } from "../../../../src/common/base/exact-number.js";
import { mapping } from "./cases.js";
import { recordingUrl, transcriptOf } from "./transcript.js";

interface Response {
  readonly error?: { readonly root_cause: readonly [{ readonly type: string }] };
  readonly result?: string;
  readonly hits: {
    readonly total: { readonly value: number };
    readonly hits: readonly { readonly _id: string; readonly sort?: readonly unknown[] }[];
  };
}

const [url] = process.argv.slice(2);
if (url === undefined) throw new Error("usage: record.ts URL");
const indexUrl = `${url}/recorded-shard`;

async function call(method: string, path: string, body?: string): Promise<Response> {
  const headers = { "content-type": "application/json" };
  const response = await fetch(indexUrl + path, { method, headers, body: body ?? null });
  return parseJson(await response.text()) as Response;
}

const settings = { number_of_shards: 1, number_of_replicas: 0 };
const created = await call("PUT", "", JSON.stringify({ settings, mappings: mapping }));
if (created.error !== undefined) throw new Error(JSON.stringify(created.error));
try {
  let refreshed: Promise<unknown> | undefined;
  const exchanges = await transcriptOf({
    async write(write) {
      const { error, result } = await (write.action === "delete"
        ? call("DELETE", `/_doc/${write.id}`)
        : write.action === "index"
          ? call("PUT", `/_doc/${write.id}`, write.source)
          : call("POST", `/_update/${write.id}`, `{"doc":${write.source},"doc_as_upsert":true}`));
      return error?.root_cause[0].type ?? (result === "noop" ? result : "written");
    },
    async search(body) {
      await (refreshed ??= call("POST", "/_refresh"));
      const { error, hits } = await call("POST", "/_search", JSON.stringify(body));
      if (error !== undefined) return error.root_cause[0].type;
      const found = hits.hits.map(({ _id, sort = [] }) => ({ id: _id, sort }));
      return { total: hits.total.value, hits: found };
    },
  });
  writeFileSync(recordingUrl, exchanges.map(({ response }) => `${response}\n`).join(""));
} finally {
  await call("DELETE", "");
}
