import { readFileSync } from "node:fs";
import { expect, it, onTestFinished } from "vitest";
import { mapping } from "../../../compatibility/opensearch/shard/cases.js";
import { mappedCaseOf } from "../../../compatibility/opensearch/shard/mapped-cases.js";
import {
  differencesFrom,
  recordedSeeds,
  recordingUrlOf,
} from "../../../compatibility/opensearch/shard/mapped-transcript.js";
import { recordingUrl, transcriptOf } from "../../../compatibility/opensearch/shard/transcript.js";
import { testEngine, TestShard } from "../../../support/node/test-shard.js";

it.each([1, 2])(
  "the responses of format %i to random writes and searches match those of OpenSearch",
  async (format) => {
    const engine = testEngine();
    onTestFinished(() => engine.stop());
    const shard = await TestShard.open(engine, undefined, format);
    shard.mapping = mapping;
    const prepare = await engine.preparerOf(shard.index);
    const exchanges = await transcriptOf({
      async write(write) {
        const { id, action } = write;
        const mergeInto =
          action === "update" ? (await shard.store.read([id], Infinity))[0]?.body : undefined;
        const prepared =
          action === "delete"
            ? undefined
            : prepare({ id, source: Buffer.from(write.source), mergeInto });
        if (prepared?.kind === "invalid") return prepared.type;
        if (prepared?.kind === "unchanged") return "noop";
        await shard.putBodies([{ id, body: prepared?.body }]);
        return "written";
      },
      async search({ search_after: searchAfter, ...rest }) {
        const result = await shard.search({ ...rest, searchAfter });
        return result.kind === "hits" ? result : result.type;
      },
    });
    const recorded = readFileSync(recordingUrl, "utf8").trimEnd().split("\n");
    expect(exchanges).toHaveLength(recorded.length);
    const differences = exchanges
      .map((exchange, position) => ({ ...exchange, recorded: recorded[position] }))
      .filter(({ response, recorded }) => response !== recorded);
    expect(differences).toEqual([]);
    await shard.store.check();
  },
);

it.each(recordedSeeds)(
  "a random mapping gives the fields, hits and scores of OpenSearch (seed %i)",
  async (seed) => {
    const recorded = readFileSync(recordingUrlOf(seed), "utf8").split("\n");
    expect(await differencesFrom(mappedCaseOf(seed), recorded)).toEqual([]);
  },
);
