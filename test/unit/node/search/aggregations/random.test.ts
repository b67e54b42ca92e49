/** Random aggregations equal a plain scan, and the recorded responses of OpenSearch. */
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import {
  digestOf,
  ownLinesOf,
} from "../../../../compatibility/opensearch/aggregations/transcript.js";
import {
  recordedSeeds,
  recordingUrl,
} from "../../../../compatibility/opensearch/aggregations/transcript.js";
import { describePlainScans } from "./random.suite.js";

describePlainScans([3]);

it.each(recordedSeeds)("aggregations on %i shards equal those of OpenSearch", async (seed) => {
  const recorded = readFileSync(recordingUrl, "utf8").split("\n")[recordedSeeds.indexOf(seed)];
  expect((await ownLinesOf(seed, seed)).map(digestOf)).toEqual(recorded?.split(" "));
});
