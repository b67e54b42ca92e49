/** Searches with the analysis settings of real programs. The expected hits are OpenSearch's. */
import { describe, expect, it } from "vitest";
import type { JsonObject } from "../../../../../src/common/base/canonical-json.js";
import { settingsOf } from "../../../../compatibility/opensearch/words/cases.js";
import { programs } from "../../../../compatibility/opensearch/words/programs.js";
import { openShard } from "../opened-shard.js";

describe.each(Object.entries(programs))("%s", (_, { analysis, field, texts, searches }) => {
  it.each(searches)("finds the documents for %j", (query: JsonObject, expected) => {
    const shard = openShard({
      settings: settingsOf(analysis),
      mapping: { properties: { text: field } },
    });
    for (const [at, text] of texts.entries()) shard.write(String(at), { text });
    const idsOf = (): string | undefined => {
      const result = shard.search({ query });
      return result.kind === "hits"
        ? result.hits
            .map(({ id }) => id)
            .sort()
            .join(" ")
        : undefined;
    };
    expect(idsOf()).toBe(expected);
    shard.seal();
    expect(idsOf()).toBe(expected);
  });
});
