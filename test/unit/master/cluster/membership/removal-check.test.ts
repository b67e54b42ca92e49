/** A member that was removed while it was down stops, however the voters have changed since. */
import { describe, expect, it } from "vitest";

import { foundingDirectory } from "../../../../../src/master/cluster/machine/member-directory.js";
import { RemovalCheck } from "../../../../../src/master/cluster/raft-backend/membership/removal-check.js";
import type { PeerAddress, PeerProbeResponse } from "../../../../../src/master/peers/types.js";

function peer(memberId: number): PeerAddress {
  return { memberId, nodeId: `m${String(memberId)}`, address: `h${String(memberId)}:1` };
}

/** Last directory of member 1: the voters 1 to 3, and the learners 4 and 5. */
const all = foundingDirectory([1, 2, 3, 4, 5].map(peer));
const directory = {
  ...all,
  membership: { ...all.membership, voters: [1, 2, 3], learners: [4, 5] },
};

function answerOf(memberId: number, voters: readonly number[]): PeerProbeResponse {
  const learners = [4, 5].filter((id) => !voters.includes(id));
  return {
    ...{
      nonce: 1,
      memberId,
      nodeId: `m${String(memberId)}`,
      peers: [],
      bootstrapRecord: undefined,
    },
    ...{ joining: false, replaces: undefined, leaderEpoch: 0, removed: [1] },
    ...{ wantedClusterUuid: undefined, leavesIfInvited: false },
    members: [
      ...voters.map((id) => ({ ...peer(id), suffrage: "voter" as const })),
      ...learners.map((id) => ({ ...peer(id), suffrage: "learner" as const })),
    ],
  };
}

interface Observed {
  isStopped: boolean;
  probesCount: number;
  readonly found: PeerAddress[];
}

/** `respond` returns the response of a member to a probe, or undefined for a timeout. */
function removedMember(
  respond: (memberId: number, address: string) => PeerProbeResponse | undefined,
  signal: AbortSignal = new AbortController().signal,
): [RemovalCheck, Observed] {
  const observed: Observed = { isStopped: false, probesCount: 0, found: [] };
  const probe = (address: string): Promise<PeerProbeResponse> => {
    observed.probesCount += 1;
    const answer = respond(Number(address[1]), address);
    return answer === undefined ? Promise.reject(new Error("timeout")) : Promise.resolve(answer);
  };
  const check = new RemovalCheck({
    signal,
    selfId: () => 1,
    directory: () => directory,
    transport: () => ({
      probe,
      onFound: (found) => observed.found.push(found),
      connectedAt: () => undefined,
    }),
    stop: () => {
      observed.isStopped = true;
    },
  });
  return [check, observed];
}

describe("a member that was removed from the cluster while offline", () => {
  it("shuts down at once if a voter from its own member list confirms the removal", async () => {
    const [check, observed] = removedMember(() => undefined);
    await check.onRejected(2, "h2:1");
    expect(observed).toEqual({ isStopped: true, probesCount: 0, found: [] });
  });

  it("shuts down when a majority of the current voters confirms the removal", async () => {
    const [check, observed] = removedMember((id) => answerOf(id, [2, 4, 5]));
    await check.onRejected(4, "h4:1");
    expect(observed.isStopped).toBe(false);
    await check.onRejected(5, "h5:1");
    expect(observed.isStopped).toBe(true);
  });

  it("keeps running if only learners confirm the removal", async () => {
    const [check, observed] = removedMember((id) => answerOf(id, [2, 3]));
    await check.onRejected(4, "h4:1");
    await check.onRejected(5, "h5:1");
    expect(observed).toEqual({ isStopped: false, probesCount: 2, found: [] });
  });

  it("shuts down if a newly added voter confirms the removal", async () => {
    const [check, observed] = removedMember((id) => answerOf(id, [2, 7, 8]));
    await check.onRejected(4, "h4:1");
    expect(observed).toMatchObject({ isStopped: false, found: [peer(7), peer(8)] });
    await check.onRejected(7, "h7:1");
    expect(observed.isStopped).toBe(true);
  });

  it("confirms its removal with a peer at that peer's new address", async () => {
    const [check, observed] = removedMember((id, address) =>
      address === "h4:2" ? answerOf(id, [4]) : undefined,
    );
    await check.onRejected(4, "h4:2");
    expect(observed.isStopped).toBe(true);
  });

  it("connects to a voter's new address to confirm the removal", async () => {
    const moved = (memberId: number): PeerAddress => ({
      ...peer(memberId),
      address: `h${String(memberId)}:2`,
    });
    const members = [moved(4), moved(5), peer(2)].map((one) => ({
      ...one,
      suffrage: "voter" as const,
    }));
    const [check, observed] = removedMember((id) => ({ ...answerOf(id, []), members }));
    await check.onRejected(4, "h4:2");
    expect(observed).toMatchObject({ isStopped: false, found: [moved(5)] });
  });

  it.each<readonly [string, PeerProbeResponse]>([
    ["comes from the wrong peer", answerOf(9, [4])],
    ["does not mention the removal", { ...answerOf(4, [4]), removed: [] }],
    ["lists no voters", answerOf(4, [])],
  ])("keeps running if the reply to its membership query %s", async (_, answer) => {
    const [check, observed] = removedMember(() => answer);
    await check.onRejected(4, "h4:1");
    expect(observed.isStopped).toBe(false);
  });

  it("stops contacting peers about the removal once its shutdown has begun", async () => {
    const closed = new AbortController();
    const [check, observed] = removedMember((id) => answerOf(id, [2, 7, 8]), closed.signal);
    const checking = check.onRejected(4, "h4:1");
    closed.abort();
    await Promise.all([checking, check.onRejected(5, "h5:1")]);
    expect(observed).toEqual({ isStopped: false, probesCount: 1, found: [] });
  });

  it("never sends one peer two concurrent requests to confirm the removal", async () => {
    const answers = [undefined, answerOf(4, [4])];
    const [check, observed] = removedMember(() => answers.shift());
    await Promise.all([check.onRejected(4, "h4:1"), check.onRejected(4, "h4:1")]);
    expect(observed).toMatchObject({ isStopped: false, probesCount: 1 });
    await check.onRejected(4, "h4:1");
    expect(observed.isStopped).toBe(true);
  });
});
