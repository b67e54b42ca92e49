/**
 * Prints where a real OpenSearch responds differently to cases.ts. It creates the index, and
 * deletes it. Without seeds, it also updates the recording. README.md has the command.
 */
import { writeFileSync } from "node:fs";
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { parseJson } from "../../../../src/common/base/exact-number.js";
import { mappingOf } from "../../../support/node/local-index.js";
import { caseOf, types } from "./cases.js";
import { digestOf, linesOf, ownLinesOf, recordedSeeds, recordingUrl } from "./transcript.js";

const [url, ...seeds] = process.argv.slice(2);
if (url === undefined) throw new Error("usage: record.ts URL/INDEX [SEED...]");

async function call(method: string, path: string, lines?: readonly object[]): Promise<JsonObject> {
  const body = lines?.map((line) => `${JSON.stringify(line)}\n`).join("") ?? null;
  const headers = { "content-type": "application/json" };
  const response = await fetch(`${url}${path}`, { method, headers, body });
  if (!response.ok) throw new Error(await response.text());
  return parseJson(await response.text()) as JsonObject;
}

async function theirLinesOf(seed: number): Promise<string[][]> {
  const { sources, searches } = caseOf(seed);
  await call("PUT", "", [{ settings: { number_of_replicas: 0 }, mappings: mappingOf(types) }]);
  try {
    const writes = sources.flatMap((source, id) => [{ index: { _id: String(id) } }, source]);
    await call("POST", "/_bulk?refresh", writes);
    const bodies = searches.flatMap((body) => [{}, { size: 0, ...body }]);
    const { responses } = await call("POST", "/_msearch?typed_keys", bodies);
    return (responses as JsonObject[]).map((one) => linesOf(one["aggregations"] ?? one["error"]));
  } finally {
    await call("DELETE", "");
  }
}

function missingIn(lines: readonly string[], others: readonly string[]): string {
  const known = new Set(others);
  return lines
    .filter((line) => !known.has(line))
    .slice(0, 3)
    .join("; ");
}

let recording = "";
for (const seed of seeds.length > 0 ? seeds.map(Number) : recordedSeeds) {
  const [theirs, ours] = [await theirLinesOf(seed), await ownLinesOf(seed, 1 + (seed % 3))];
  recording += `${theirs.map(digestOf).join(" ")}\n`;
  for (const [at, body] of caseOf(seed).searches.entries()) {
    const [own = [], other = []] = [ours[at], theirs[at]];
    if (digestOf(own) === digestOf(other)) continue;
    process.stdout.write(`seed ${seed}: ${JSON.stringify(body)}\n`);
    process.stdout.write(
      `  ours:   ${missingIn(own, other)}\n  theirs: ${missingIn(other, own)}\n`,
    );
    process.exitCode = 1;
  }
}
if (seeds.length === 0) writeFileSync(recordingUrl, recording);
