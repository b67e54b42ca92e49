/** Tests when the answers of its peers allow an untrusted member to start over. */
import { describe, expect, it } from "vitest";

import { healingProbeIntervalMs } from "../../../../../src/master/cluster/limits.js";
import {
  awaitLeader,
  decideHealing,
} from "../../../../../src/master/cluster/raft-backend/recovery/healing.js";
import type { ProbedAddress } from "../../../../../src/master/cluster/raft-backend/recovery/probe-peers.js";
import type { PeerProbeResponse } from "../../../../../src/master/peers/types.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { silentLogger } from "../../../../support/cluster/silent-logger.js";

const old = { memberId: 1, clusterUuid: "c" };
const members = [1, 2, 3].map((memberId) => ({
  memberId,
  nodeId: `m${String(memberId)}`,
  address: `m${String(memberId)}:1`,
  suffrage: "voter" as const,
}));

/** Response of the member at `m2:1` or another address of that form. */
function at(address: string, answer: Partial<PeerProbeResponse> = {}): ProbedAddress {
  const memberId = Number(address.charAt(1));
  return {
    address,
    response: {
      nonce: 100 + memberId,
      memberId,
      nodeId: `m${String(memberId)}`,
      peers: [],
      joining: false,
      replaces: undefined,
      members,
      removed: [],
      leaderEpoch: 0,
      wantedClusterUuid: undefined,
      leavesIfInvited: false,
      bootstrapRecord: { clusterUuid: "c", members },
      ...answer,
    },
  };
}

function silent(address: string): ProbedAddress {
  return { address, response: undefined };
}

describe("a member with possibly damaged data", () => {
  it("copies the leader's data if a majority of the voters is healthy", () => {
    const probed = [at("m3:1"), at("m2:1", { leaderEpoch: 4 })];
    const addresses = ["m1:1", "m2:1", "m3:1"];
    const processes = [102, 103];
    expect(decideHealing(probed, old)).toEqual({
      ...{ kind: "heal", leader: "m2:1", memberId: 1, addresses, processes },
    });
  });

  const leader = at("m2:1", { leaderEpoch: 4 });
  const learner = { ...members[2], memberId: 3, nodeId: "m3", address: "m3:1" };
  const withLearner = [...members.slice(0, 2), { ...learner, suffrage: "learner" as const }];

  it.each([
    ["does not respond", [leader, silent("m3:1")]],
    ["is starting or is also damaged", [leader, at("m3:1", { members: [] })]],
    [
      "belongs to another cluster",
      [leader, at("m3:1", { bootstrapRecord: { clusterUuid: "d", members } })],
    ],
    ["is not in the member list", [leader, at("m3:1", { memberId: 9 })]],
    ["reports this member's own ID", [leader, at("m1:1")]],
    ["duplicates the leader's ID", [leader, { ...leader, address: "master-2:1" }]],
    ["is a learner", [at("m2:1", { leaderEpoch: 4, members: withLearner }), at("m3:1")]],
  ])("does not count a peer as a healthy voter if that peer %s", (_, probed) => {
    const step = decideHealing(probed, old);
    expect(step.kind === "wait" && step.why).toMatch(
      /is the leader, but 1 more voter with intact data must respond/,
    );
  });

  it("recovers only after two consecutive checks find the same majority of intact peers", async () => {
    const clock = new VirtualClock();
    let roundsCount = 0;
    const probe = (address: string): Promise<PeerProbeResponse> => {
      if (address === "m2:1") roundsCount += 1;
      // The other member restarts after the second round.
      const more = address === "m2:1" ? { leaderEpoch: 4 } : { nonce: roundsCount > 2 ? 203 : 103 };
      const { response } = at(address, more);
      return response === undefined
        ? Promise.reject(new Error("silent"))
        : Promise.resolve(response);
    };
    const suspicion = { reason: "suspect-tail", detail: "at 5" } as const;
    let found: readonly string[] | undefined;
    const healing = awaitLeader(
      { ...old, nodeId: "m1", incarnationId: 0, addresses: ["m2:1"], suspicion },
      {
        ...{ clock, log: silentLogger, signal: new AbortController().signal },
        transport: { probe, administer: () => Promise.reject(new Error("not called")) },
      },
    ).then(({ addresses }) => {
      found = addresses;
    });
    for (let n = 0; n < 20 && found === undefined; n += 1) {
      await new Promise((resolve) => {
        setImmediate(resolve);
      });
      clock.advanceSync(healingProbeIntervalMs);
    }
    expect(found).toEqual(["m1:1", "m2:1", "m3:1"]);
    expect(roundsCount).toBe(4);
    await healing;
  });

  it("chooses the majority's leader when two peers claim leadership", () => {
    const five = [1, 2, 3, 4, 5].map((memberId) => ({
      memberId,
      nodeId: `m${String(memberId)}`,
      address: `m${String(memberId)}:1`,
      suffrage: "voter" as const,
    }));
    const earlier = at("m2:1", { leaderEpoch: 4, members: five });
    const current = at("m3:1", { leaderEpoch: 5 });
    expect(decideHealing([earlier, current], old)).toMatchObject({ kind: "heal", leader: "m3:1" });
  });

  it.each([
    [
      "no peer responds",
      [silent("m2:1"), silent("m3:1")],
      /no member .* no response from m2:1, m3:1/,
    ],
    [
      "there is no leader",
      [at("m2:1"), silent("m3:1")],
      /m2:1 responded, but none is the leader; .*m3:1/,
    ],
    [
      "only the leader of another cluster responds",
      [at("m2:1", { leaderEpoch: 4, bootstrapRecord: { clusterUuid: "d", members } })],
      /no member of its cluster/,
    ],
    [
      "the only responding peer belongs to no cluster",
      [at("m2:1", { leaderEpoch: 4, bootstrapRecord: undefined })],
      /no member of its cluster/,
    ],
    [
      "the leader does not list it as a member",
      [at("m2:1", { leaderEpoch: 4, members: [] })],
      /the leader at m2:1 does not list this member.*--join/,
    ],
  ])("postpones its recovery while %s", (_, probed, why) => {
    const step = decideHealing(probed, old);
    expect(step.kind).toBe("wait");
    expect(step.kind === "wait" && step.why).toMatch(why);
  });

  it("does not rejoin automatically if it was removed in the meantime", () => {
    const probed = [at("m2:1", { leaderEpoch: 4, members: members.slice(1), removed: [1] })];
    expect(decideHealing(probed, old)).toEqual({ kind: "removed", leader: "m2:1" });
    // Only a leader's answer counts.
    expect(decideHealing([at("m2:1", { removed: [1] })], old).kind).toBe("wait");
  });
});
