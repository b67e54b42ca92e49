/** Salvage never returns a state that the log did not have. */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../../src/common/base/random.js";
import type { WalBatch } from "../../../../src/master/storage/wal/types.js";
import { entriesOf, expectedContents, diskWithLog } from "../../../support/storage/wal-fixtures.js";
import { damages } from "../../../support/storage/wal-histories.js";
import { salvaged } from "../../../support/storage/wal-salvage.js";

/** A follower's history: entries are replaced only by those of a later leader. */
function followedLeaders(random: Random): WalBatch[] {
  let [term, last, commit] = [1, 0, 0];
  return Array.from({ length: 30 }, (_, n) => {
    let first = last + 1;
    if (random.below(5) === 0) {
      term += 1;
      first = Math.max(commit + 1, first - random.below(4));
    }
    const count = first <= last ? 1 + random.below(4) : random.below(4);
    if (count > 0) last = first + count - 1;
    const entries = count === 0 ? [] : entriesOf(first, count, { term, bytes: 150 });
    if (random.below(2) === 0) return { seq: n + 1, entries };
    commit = Math.min(last, commit + random.below(4));
    return { seq: n + 1, entries, hardState: { term, vote: 0, commit } };
  });
}

describe("salvaging a randomly damaged Raft log", () => {
  it("returns only a prefix of a log that existed at some time", () => {
    let joinedCount = 0;
    for (let seed = 1; seed <= 400; seed += 1) {
      const random = createRandom(seed);
      const batches = followedLeaders(random);
      const disk = diskWithLog(batches);
      const pictures = expectedContents(batches);
      const final = assertDefined(pictures.at(-1), "a history has an end");
      const logIndex = random.below(final.commit + 1);
      const term = Number(final.entries[logIndex - 1]?.split("/")[1] ?? 0);
      const whole = salvaged(disk, { logIndex, term }).last.logIndex;
      expect(whole, String(seed)).toBe(final.entries.length);
      const { newerSegment, ...others } = damages;
      expect(newerSegment).toBeDefined();
      const kinds = Object.values(others);
      for (let n = random.below(3); n >= 0; n -= 1) {
        kinds[random.below(kinds.length)]?.(disk, random);
      }
      const { entries, leftOut } = salvaged(disk, { logIndex, term });
      const texts = entries.map(
        (one) => `${one.logIndex}/${one.term}/${one.kind}/${Buffer.from(one.data).toString("hex")}`,
      );
      const held = [...final.entries.slice(0, logIndex), ...texts];
      const isPrefix = pictures.some((one) => held.every((text, at) => one.entries[at] === text));
      expect(isPrefix, String(seed)).toBe(true);
      if (leftOut === undefined && entries.length > 0) joinedCount += 1;
    }
    expect(joinedCount).toBeGreaterThan(80);
  });
});
