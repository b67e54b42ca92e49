/** quidditch-node responds like the recorded OpenSearch. See ../opensearch/documents. */
import { readFileSync } from "node:fs";

import { afterAll, beforeAll, expect, it } from "vitest";

import {
  differencesOf,
  allRecordedParts,
} from "../compatibility/opensearch/documents/transcript.js";
import { recordingUrl, transcriptOf } from "../compatibility/opensearch/documents/transcript.js";
import { ProcessCluster } from "../support/process-cluster.js";

let cluster: ProcessCluster;

beforeAll(async () => {
  cluster = await ProcessCluster.start(1, 2);
});

afterAll(() => cluster.close());

const names = {
  listed: "a fixed list of unusual requests",
  details: "requests for fields, highlights and upserts",
  programs: "requests for external versions, filtered sources and options of searches",
  snapshots: "requests for repositories, snapshots and restores",
  streams: "requests for data streams",
};

const namedParts = allRecordedParts.map((part) => ({
  name: typeof part === "string" ? names[part] : `random requests (seed ${part})`,
  part,
}));

it.each(namedParts)(
  "a data node responds like OpenSearch to $name",
  async ({ part }) => {
    const expected = readFileSync(recordingUrl(part), "utf8").trimEnd().split("\n");
    const exchanges = await transcriptOf(
      cluster.nodes.map(({ url }) => url),
      part,
    );
    expect(differencesOf(exchanges, expected)).toEqual([]);
  },
  120_000,
);
