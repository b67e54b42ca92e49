/** Runs one part of the comparison, from the creation of its indices to their deletion. */
import { readFileSync } from "node:fs";

import { comparableSnapshotText } from "./comparable-snapshots.js";
import { SequenceClient, type Exchange } from "./sequence-client.js";
import { createIndices, deleteIndices, refresh } from "./indices.js";
import { runSequence } from "./sequence.js";

/** The requests in requests.txt or requests-PART.txt, or the seed of a random sequence. */
export type Part = "listed" | "details" | "programs" | "snapshots" | "streams" | number;

/** These parts also run on indices in format 1. */
export const recordedParts: readonly Part[] = ["listed", 1, 2];
export const allRecordedParts: readonly Part[] = [
  ...recordedParts,
  "details",
  "programs",
  "snapshots",
  "streams",
];
const stepsCount = 350;

export function recordingUrl(part: Part): URL {
  return new URL(`./responses-${part}.txt`, import.meta.url);
}

export async function transcriptOf(
  urls: readonly string[],
  part: Part,
  afterCreation?: () => Promise<void>,
): Promise<Exchange[]> {
  const client = new SequenceClient(
    urls,
    part === "snapshots" || part === "streams" ? comparableSnapshotText : undefined,
  );
  try {
    if (typeof part === "string" && part !== "listed") {
      await runListed(client, `requests-${part}.txt`);
      return client.exchanges;
    }
    await createIndices(client);
    await afterCreation?.();
    await (part === "listed"
      ? runListed(client, "requests.txt")
      : runSequence(client, part, stepsCount));
    await deleteIndices(client);
    return client.exchanges;
  } finally {
    client.close();
  }
}

export function requestLines(name: string): string[] {
  const text = readFileSync(new URL(name, import.meta.url), "utf8");
  return text.split("\n").filter((line) => /^[A-Z]/.test(line));
}

async function runListed(client: SequenceClient, name: string): Promise<void> {
  for (const line of requestLines(name)) {
    const [method, path, ...words] = line.replaceAll("LONG", "x".repeat(513)).split(" ");
    if (method === "REFRESH") await refresh(client);
    else await client.compare(`${method} ${path}`, words.join(" ").replaceAll("¶", "\n"));
  }
}

/** Describes each response that is not the expected one. */
export function differencesOf(
  exchanges: readonly Exchange[],
  expected: readonly string[],
): string[] {
  const count = Math.max(exchanges.length, expected.length);
  return Array.from({ length: count }, (_, at) => {
    const { request = "no request", response } = exchanges[at] ?? {};
    if (response === expected[at] || isRejectedInstead(response, expected[at])) return [];
    return [`${at + 1}: ${request}\n  OpenSearch: ${expected[at]}\n  ours:       ${response}`];
  }).flat();
}

/** An intended difference: an empty index does not turn a rejected search into one without hits. */
function isRejectedInstead(response: string | undefined, expected = ""): boolean {
  const [, type] = /^200 \{_shards:\{[^}]*failures:"(\w+)".*"eq",value:0\}/.exec(expected) ?? [];
  const rejection = `400 {error:"search_phase_execution_exception ${type}",status:400}`;
  return type !== undefined && response === rejection;
}
