/** Tests the leader's record of the proposals that it appended. */
import { describe, expect, it } from "vitest";

import { AppendedTags } from "../../../../../src/master/cluster/raft-backend/replica/proposals.js";

describe("a leader's check for duplicate proposals", () => {
  it("treats a proposal as new if its sender or sequence number differs", () => {
    const tags = new AppendedTags(10);
    tags.add({ member: 1, boot: 2, sequence: 3 });
    expect(tags.has({ member: 1, boot: 2, sequence: 3 })).toBe(true);
    expect(tags.has({ member: 2, boot: 2, sequence: 3 })).toBe(false);
    expect(tags.has({ member: 1, boot: 3, sequence: 3 })).toBe(false);
    expect(tags.has({ member: 1, boot: 2, sequence: 2 })).toBe(false);
    expect(tags.has({ member: 1, boot: 2, sequence: 4 })).toBe(false);
  });

  it("still detects an old duplicate after its cache overflows", () => {
    const tags = new AppendedTags(2);
    for (const sequence of [5, 6, 7, 8]) tags.add({ member: 1, boot: 1, sequence });
    for (const sequence of [4, 5, 6, 7, 8]) {
      expect(tags.has({ member: 1, boot: 1, sequence })).toBe(true);
    }
    expect(tags.has({ member: 1, boot: 1, sequence: 9 })).toBe(false);
    expect(tags.has({ member: 2, boot: 1, sequence: 5 })).toBe(false);
  });
});
