/** The configured node ID is compared with the list of members at each start. */
import { describe, expect, it } from "vitest";

import { foundingDirectory } from "../../../../../src/master/cluster/machine/member-directory.js";
import type { MemberOptions } from "../../../../../src/master/cluster/raft-backend/member-options.js";
import { compareWithDirectory } from "../../../../../src/master/cluster/raft-backend/recovery/cluster-record.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";

/** Members 1 and 2, and member 4, which has the same node ID as member 3. */
const directory = foundingDirectory(
  [1, 2, 3, 4].map((memberId) => {
    const name = String(Math.min(memberId, 3));
    return { memberId, nodeId: `m${name}`, address: `h${name}:1` };
  }),
);

function start(memberId: number, votersOutgoing: readonly number[]): void {
  const voters = votersOutgoing.length === 0 ? [1, 2, 3, 4] : [1, 2, 4];
  const membership = { ...directory.membership, voters, votersOutgoing };
  const options = { nodeId: "m3", peers: [], dataDir: "/data" } as Partial<MemberOptions>;
  const identity = { memberId, nodeId: "m3", createdMs: 0 };
  const self = { identity, options: options as MemberOptions, logger: silentLogger };
  compareWithDirectory({ ...directory, membership }, self);
}

describe("two members with the same node ID", () => {
  it("cause an error at startup", () => {
    expect(() => {
      start(4, []);
    }).toThrow("the member at h3:1 already has node ID m3");
  });

  it.each([3, 4])("may each start while one is replacing the other (member ID %i)", (memberId) => {
    expect(() => {
      start(memberId, [1, 2, 3]);
    }).not.toThrow();
  });
});
