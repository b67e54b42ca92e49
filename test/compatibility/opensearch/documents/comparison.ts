/** `npm run compare -- documents`: compares quidditch-node with a real OpenSearch. */
import { writeFileSync } from "node:fs";

import { ProcessCluster } from "../../../support/process-cluster.js";
import { differencesOf, type Part, allRecordedParts, recordingUrl } from "./transcript.js";
import { transcriptOf } from "./transcript.js";

/** Runs the recorded parts and the given seeds. Returns the number of different responses. */
export async function compareDocuments(
  realUrl: string,
  seeds: readonly Part[],
  isRecorded: boolean,
  print: (line: string) => void,
): Promise<number> {
  const cluster = await ProcessCluster.start(1, 2);
  const urls = cluster.nodes.map(({ url }) => url);
  let [requestsCount, differencesCount] = [0, 0];
  try {
    for (const part of new Set([...allRecordedParts, ...seeds])) {
      const [real, ours] = await Promise.all([
        transcriptOf([realUrl], part),
        transcriptOf(urls, part),
      ]);
      const expected = real.map(({ response }) => response);
      if (isRecorded && allRecordedParts.includes(part)) {
        writeFileSync(recordingUrl(part), `${expected.join("\n")}\n`);
      }
      const differences = differencesOf(ours, expected);
      for (const difference of differences) print(`part ${part}, request ${difference}`);
      print(`part ${part}: ${real.length} requests, ${differences.length} different`);
      requestsCount += real.length;
      differencesCount += differences.length;
    }
  } finally {
    await cluster.close();
  }
  print(`documents: ${requestsCount} requests, ${differencesCount} different`);
  return differencesCount;
}
