/** A large deleted index is encoded in pieces, and each consumer gets the same text. */
import { expect, it } from "vitest";

import { runToEnd } from "../../../../src/common/base/steps.js";
import { encodeItemLine, itemLines } from "../../../../src/master/cluster/machine/machine-codec.js";
import { itemsOf } from "../../../../src/master/state/encoding/items.js";
import { textSteps, tombstoneText } from "../../../../src/master/state/encoding/long-texts.js";
import {
  type ClusterState,
  type Tombstone,
  tombstoneCodec,
} from "../../../../src/common/model/model.js";
import { indexCreate } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

function withDeletedIndex(
  numberOfShards: number,
  numberOfReplicas: number,
  more: Partial<Tombstone> = {},
): { readonly state: ClusterState; readonly tombstone: Tombstone } {
  const cluster = StateFixture.withNodes(1);
  const aliases = { all: '{"shards":[]} 😀 \\' };
  cluster.ok(indexCreate("logs", { numberOfShards, numberOfReplicas }, { aliases }));
  const kept = cluster.index("logs");
  const names = { indexUuid: kept.uuid, indexName: kept.name };
  const tombstone = { ...names, deletedAtMs: 1, holders: { shards: [] }, kept, ...more };
  const tombstones = cluster.state.tombstones.set(kept.uuid, tombstone);
  return { state: { ...cluster.state, tombstones }, tombstone };
}

it.each([
  [513, 0, {}],
  [1024, 0, { missing: {} }],
  [100, 32, { missing: { n2: [1, 2], 'ä"': [3], shards: [] } }],
] as const)(
  "the tombstone of a large deleted index (%d shards, %d replicas) is serialized correctly in chunks",
  (...given) => {
    const { state, tombstone } = withDeletedIndex(given[0], given[1], given[2]);
    const text = tombstoneText(tombstone);
    const pieces = [...(text.pieces?.() ?? [])];
    expect(pieces.length).toBeGreaterThan(3);
    expect(Math.max(...pieces.map(({ length }) => length))).toBeLessThan(256 * 1024);
    expect(runToEnd(textSteps(text))).toBe(tombstoneCodec.text(tombstone));

    const chunks = [...itemLines(state)];
    const items = [...itemsOf(state)];
    expect(chunks.map((one) => one.text).join("")).toBe(items.map(encodeItemLine).join(""));
    expect(chunks.reduce((sum, { itemsCount }) => sum + itemsCount, 0)).toBe(items.length);
  },
);

it("the tombstone of a small deleted index is serialized without being split into chunks", () => {
  expect(tombstoneText(withDeletedIndex(5, 1).tombstone).pieces).toBeUndefined();
});
