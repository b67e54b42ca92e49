/** Runs one part of the comparison, from the creation of its indices to their deletion. */
import { readFileSync } from "node:fs";

import { SequenceClient, type Exchange } from "./sequence-client.js";
import { createIndices, deleteIndices, refresh } from "./indices.js";
import { runSequence } from "./sequence.js";

/** The requests in requests.txt or requests-details.txt, or the seed of a random sequence. */
export type Part = "listed" | "details" | number;

/** These parts also run on indices in format 1. */
export const recordedParts: readonly Part[] = ["listed", 1, 2];
export const allRecordedParts: readonly Part[] = [...recordedParts, "details"];
const stepsCount = 350;

export function recordingUrl(part: Part): URL {
  return new URL(`./responses-${part}.txt`, import.meta.url);
}

export async function transcriptOf(
  urls: readonly string[],
  part: Part,
  afterCreation?: () => Promise<void>,
): Promise<Exchange[]> {
  const client = new SequenceClient(urls);
  try {
    if (part === "details") {
      await runListed(client, "requests-details.txt");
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

async function runListed(client: SequenceClient, name: string): Promise<void> {
  const text = readFileSync(new URL(name, import.meta.url), "utf8");
  for (const line of text.split("\n").filter((one) => /^[A-Z]/.test(one))) {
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
    if (response === expected[at]) return [];
    return [`${at + 1}: ${request}\n  OpenSearch: ${expected[at]}\n  ours:       ${response}`];
  }).flat();
}
