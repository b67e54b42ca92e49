/**
 * Prints where a real OpenSearch responds differently to mapped-cases.ts. It creates one index, and
 * deletes it. Without seeds, it also updates the recordings. `--index` can name the index.
 *
 *     npx node --import ./test/support/ts-imports.mjs test/compatibility/opensearch/shard/compare.ts URL [SEED...]
 */
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { parseJson } from "../../../../src/common/base/exact-number.js";
import { mappedCaseOf } from "./mapped-cases.js";
import {
  differencesFrom,
  mappedTranscriptOf,
  type Page,
  recordedSeeds,
  recordingUrlOf,
} from "./mapped-transcript.js";

interface Hits {
  readonly total: { value: number };
  readonly hits: { _id: string; _score: unknown; sort?: unknown[]; _ignored?: string[] }[];
}

interface Response {
  readonly items: { index: { error?: { type: string } } }[];
  readonly responses: { hits?: Hits }[];
}

const { values, positionals } = parseArgs({
  options: { index: { type: "string", default: "recorded-shard" } },
  allowPositionals: true,
});
const [url, ...seeds] = positionals;
if (url === undefined) throw new Error("usage: compare.ts URL [SEED...]");
const indexName = values.index;
const indexUrl = `${url}/${indexName}`;

async function call<Body = Response>(
  method: string,
  path: string,
  lines?: readonly object[],
): Promise<Body> {
  const body = lines?.map((line) => `${JSON.stringify(line)}\n`).join("") ?? null;
  const response = await fetch(indexUrl + path, {
    method,
    headers: { "content-type": "application/json" },
    body,
  });
  if (!response.ok) throw new Error(await response.text());
  return parseJson(await response.text()) as Body;
}

function pageOf({ total, hits }: Hits): Page {
  return {
    total: total.value,
    hits: hits.map(({ _id: id, _score: score, sort = [], _ignored: ignored = [] }) => ({
      id,
      score: Number(String(score)),
      sort,
      ignored,
    })),
  };
}

for (const seed of seeds.length > 0 ? seeds.map(Number) : recordedSeeds) {
  const given = mappedCaseOf(seed);
  await call("PUT", "", [
    { settings: { ...given.settings, number_of_replicas: 0 }, mappings: given.mapping },
  ]);
  const exchanges = await mappedTranscriptOf(given, {
    async load() {
      const { items } = await call(
        "POST",
        "/_bulk?refresh",
        given.sources.flatMap((source, at) => [{ index: { _id: String(at) } }, source]),
      );
      const indices = await call<Record<string, { mappings: JsonObject }>>("GET", "/_mapping");
      const mapping = indices[indexName]?.mappings ?? {};
      return { results: items.map(({ index }) => index.error?.type ?? "written"), mapping };
    },
    async search(bodies) {
      if (bodies.length === 0) return [];
      const { responses } = await call(
        "POST",
        "/_msearch",
        bodies.flatMap((body) => [{}, { ...body, _source: false, track_total_hits: true }]),
      );
      return responses.map(({ hits }) => hits && pageOf(hits));
    },
  }).finally(() => call("DELETE", ""));
  const lines = exchanges.map(({ response }) => response);
  if (seeds.length === 0) writeFileSync(recordingUrlOf(seed), `${lines.join("\n")}\n`);
  for (const difference of await differencesFrom(given, lines)) {
    process.stdout.write(`${JSON.stringify({ seed, ...difference })}\n`);
    process.exitCode = 1;
  }
  process.stderr.write(`seed ${seed}: compared ${lines.length} responses\n`);
}
