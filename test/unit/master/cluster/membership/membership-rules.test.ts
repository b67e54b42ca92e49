/** Which changes of the members are sensible: every rule, beside a case where it does not apply. */
import { describe, expect, it } from "vitest";

import type { MemberView } from "../../../../../src/common/base/members.js";
import {
  applyMembershipEntry,
  foundingDirectory,
  restoredDirectory,
  type Directory,
} from "../../../../../src/master/cluster/machine/member-directory.js";
import {
  isGoalReached,
  subjectOf,
} from "../../../../../src/master/cluster/raft-backend/membership/change-results.js";
import {
  labelOf,
  canStop,
  planAdd,
  planPromote,
  planPromotion,
  planRejoin,
  planRemove,
  planReplace,
  planUpdate,
  quorumProblem,
  type Plan,
  type PlanView,
} from "../../../../../src/master/cluster/raft-backend/membership/membership-rules.js";
import { encodeMembershipChange } from "../../../../../src/master/raft/membership.js";
import { restoreReason } from "../../../../../src/master/storage/set-aside.js";
import type {
  MemberRequest,
  MembersDescription,
  PeerProbeResponse,
} from "../../../../../src/master/peers/types.js";

function founders(count: number): Directory {
  return foundingDirectory(
    Array.from({ length: count }, (_, at) => ({
      memberId: at + 1,
      nodeId: `m${String(at + 1)}`,
      address: `h${String(at + 1)}:1`,
    })),
  );
}

const three: PlanView = { directory: founders(3), selfId: 1, clusterUuid: "c" };

function newcomer(memberId: number, more: Partial<PeerProbeResponse> = {}): PeerProbeResponse {
  return {
    nonce: 1,
    memberId,
    nodeId: `m${String(memberId)}`,
    peers: [],
    bootstrapRecord: undefined,
    joining: true,
    replaces: undefined,
    members: [],
    removed: [],
    leaderEpoch: 0,
    wantedClusterUuid: undefined,
    leavesIfInvited: false,
    ...more,
  };
}

/** The directory after a plan was carried out, the joint half of it too. */
function after(view: PlanView, plan: Plan): PlanView {
  if (plan.kind !== "change") throw new Error(`it is no change: ${JSON.stringify(plan)}`);
  const entered = applyMembershipEntry(view.directory, encodeMembershipChange(plan.change));
  if (typeof entered === "string") throw new Error(entered);
  if (entered.membership.votersOutgoing.length === 0) return { ...view, directory: entered };
  const leave = { transition: "auto", steps: [], context: new Uint8Array() } as const;
  const left = applyMembershipEntry(entered, encodeMembershipChange(leave));
  if (typeof left === "string") throw new Error(left);
  return { ...view, directory: left };
}

const addFourth = { kind: "add", peerAddress: "h4:1", suffrage: "voter" } as const;
const moveSecond = { kind: "update", memberId: 2, peerAddress: "h7:1" } as const;
const replaceThird = { kind: "replace", memberId: 3, peerAddress: "h4:1" } as const;
const withFourth = after(three, planAdd(three, newcomer(4), addFourth));
const replacing = after(three, planReplace(three, newcomer(4), replaceThird));

function refusal(plan: Plan): string {
  return plan.kind === "refuse" ? `${plan.code}: ${plan.message}` : plan.kind;
}

describe("a joining master", () => {
  it("starts as a learner even if it is to become a voter", () => {
    expect(withFourth.directory.membership).toMatchObject({ voters: [1, 2, 3], learners: [4] });
    expect(withFourth.directory.members.at(-1)).toEqual({
      memberId: 4,
      nodeId: "m4",
      address: "h4:1",
      promotes: true,
      replaces: 0,
    });
    const learner = { ...addFourth, suffrage: "learner" } as const;
    const { directory } = after(three, planAdd(three, newcomer(4), learner));
    expect(directory.members.at(-1)?.promotes).toBe(false);
    expect(replacing.directory.members.at(-1)).toMatchObject({ promotes: true, replaces: 3 });
  });

  const removedFourth = { ...three, directory: { ...three.directory, removed: [4] } };
  const elsewhere = { clusterUuid: "d", members: [] };
  it.each<[string, PlanView, PeerProbeResponse, string, string]>([
    [
      "it is already a member",
      three,
      newcomer(2),
      "h2:1",
      "invalid_argument: m2 at h2:1 is already a member",
    ],
    [
      "its member ID was removed from the cluster earlier",
      removedFourth,
      newcomer(4),
      "h4:1",
      "wrong_state: member 4 at h4:1 was removed",
    ],
    [
      "it belongs to another cluster",
      three,
      newcomer(4, { bootstrapRecord: elsewhere }),
      "h4:1",
      "invalid_argument: m4 at h4:1 already belongs to cluster d",
    ],
    [
      "it was started without the --join flag",
      three,
      newcomer(4, { joining: false }),
      "h4:1",
      "wrong_state: m4 at h4:1 is not waiting to join",
    ],
    [
      "a member has the same node ID",
      three,
      newcomer(4, { nodeId: "m2" }),
      "h4:1",
      "invalid_argument: the member at h2:1 already has node ID m2",
    ],
    [
      "the cluster already has nine members",
      { ...three, directory: founders(9) },
      newcomer(10),
      "h10:1",
      "already has 9 members",
    ],
    [
      "a member has the same address",
      three,
      newcomer(4),
      "h3:1",
      "m3 already has the address h3:1",
    ],
    [
      "its release is too old for a cluster upgrade in progress",
      { ...three, featureVersion: 8, requiredVersion: 9 },
      newcomer(4, { featureVersion: 8 }),
      "h4:1",
      "supports feature versions up to 8, but this cluster has 9",
    ],
    [
      "an existing member is reachable only at a loopback address",
      after(three, planUpdate(three, newcomer(2), { ...moveSecond, peerAddress: "[::1]:9300" })),
      newcomer(4),
      "h4:1",
      "wrong_state: m2 is recorded at [::1]:9300, which m4 cannot reach",
    ],
  ])("is refused if %s", (...row) => {
    const [, view, answer, peerAddress, text] = row;
    expect(refusal(planAdd(view, answer, { ...addFourth, peerAddress }))).toContain(text);
  });

  it("may replace a member even if the cluster has the maximum number of members", () => {
    const nine = { ...three, directory: founders(9) };
    const answer = newcomer(10, { nodeId: "m3" });
    const plan = planReplace(nine, answer, { ...replaceThird, peerAddress: "h3:1" });
    expect(after(nine, plan).directory.members).toHaveLength(10);
    expect(labelOf(after(nine, plan).directory, 3)).toBe("m3 (id 3)");
    expect(labelOf(nine.directory, 3)).toBe("m3");
  });

  it("is refused, with a hint, if it has one member's name and another member's address", () => {
    const request = { kind: "replace", memberId: 3, peerAddress: "h2:1" } as const;
    const plan = planReplace(three, newcomer(4, { nodeId: "m3" }), request);
    expect(refusal(plan)).toContain("`quidditch-admin member remove m2`");
  });

  it("may omit the --join flag only to replace a member with the same name and address", () => {
    const returned = newcomer(4, { nodeId: "m3", joining: false });
    const request = { ...replaceThird, peerAddress: "h3:1" };
    expect(planReplace(three, returned, request).kind).toBe("change");
    for (const plan of [
      planReplace(three, returned, { ...request, peerAddress: "h4:1" }),
      planReplace(three, { ...returned, nodeId: "m4" }, request),
      planAdd(three, returned, { kind: "add", peerAddress: "h3:1", suffrage: "voter" }),
    ]) {
      expect(refusal(plan)).toContain("is not waiting to join");
    }
  });

  it("is refused as a replacement if the member to replace does not exist or already has a replacement", () => {
    const nobody = planReplace(three, newcomer(5), { ...replaceThird, memberId: 9 });
    expect(refusal(nobody)).toBe("node_not_found: there is no member 9");
    const second = planReplace(replacing, newcomer(5), { ...replaceThird, peerAddress: "h5:1" });
    expect(refusal(second)).toContain("wrong_state: m4 already replaces m3");
  });

  it("is queued for promotion if it replaces a learner that was queued for promotion", () => {
    const request = { kind: "replace", memberId: 4, peerAddress: "h5:1" } as const;
    const { directory } = after(replacing, planReplace(replacing, newcomer(5), request));
    expect(directory.membership).toMatchObject({ voters: [1, 2, 3], learners: [5] });
    expect(directory.removed).toEqual([4]);
    expect(directory.members.at(-1)).toMatchObject({ memberId: 5, promotes: true, replaces: 3 });
  });
});

describe("a member that rejoins with a new ID", () => {
  const request: Extract<MemberRequest, { kind: "rejoin" }> = {
    kind: "rejoin",
    memberId: 3,
    newMemberId: 7,
    nodeId: "m3",
    peerAddress: "h3:1",
    reason: "suspect",
  };
  const back = newcomer(7, { nodeId: "m3" });
  const waiting = after(three, planRejoin(three, back, request, false));

  it("is added as a single learner, even if it repeats its request", () => {
    expect(waiting.directory.members.at(-1)).toEqual({
      memberId: 7,
      nodeId: "m3",
      address: "h3:1",
      promotes: true,
      replaces: 3,
    });
    expect(planRejoin(waiting, back, request, false)).toEqual({ kind: "done", memberId: 7 });
  });

  it("leaves no stale learner behind if it rejoins a second time", () => {
    const again = { ...request, newMemberId: 8 };
    const { directory } = after(waiting, planRejoin(waiting, newcomer(8), again, false));
    expect(directory.membership).toMatchObject({ voters: [1, 2, 3], learners: [8] });
    expect(directory.removed).toEqual([7]);
    expect(directory.members.at(-1)?.replaces).toBe(3);
  });

  describe("after a restore from a backup", () => {
    const self = { memberId: 9, nodeId: "m1", address: "h9:1" };
    const restored = { ...three, directory: restoredDirectory(three.directory, self), selfId: 9 };
    const placeOf = (name: string): number =>
      restored.directory.members.find(({ nodeId }) => nodeId === name)?.memberId ?? 0;
    const misled = { ...request, memberId: placeOf("m2"), reason: restoreReason };

    it("takes the place of the member that has the same node name", () => {
      const { directory } = after(restored, planRejoin(restored, back, misled, false));
      expect(directory.members.map(({ nodeId }) => nodeId).sort()).toEqual(["m1", "m2", "m3"]);
      expect(directory.removed).toContain(placeOf("m3"));
    });

    it("is refused if it has the leader's node name", () => {
      const plan = planRejoin(restored, back, { ...misled, nodeId: "m1" }, false);
      expect(refusal(plan)).toContain("the member at h9:1 already has node ID m1");
    });
  });

  it("is refused as a clone if its old ID is running at another address", () => {
    const text = refusal(planRejoin(three, back, { ...request, peerAddress: "h9:1" }, true));
    expect(text).toContain("this directory is a copy of m3, which runs at h3:1");
    expect(text).not.toContain("replace");
  });

  it.each<[string, PlanView, PeerProbeResponse, Partial<typeof request>, string]>([
    [
      "its address has also changed",
      three,
      back,
      { peerAddress: "h9:1" },
      "m3 is at h3:1, not at h9:1",
    ],
    ["its old ID is unknown", three, back, { memberId: 9 }, "node_not_found"],
    [
      "the process at its address reports an ID other than the new one",
      three,
      newcomer(6),
      {},
      "the member at h3:1 has ID 6, not 7",
    ],
    [
      "that ID belongs to a removed member",
      { ...three, directory: { ...three.directory, removed: [7] } },
      back,
      {},
      "was removed",
    ],
    ["it already has a replacement", replacing, back, {}, "m4 at h4:1 already replaces m3"],
  ])("is refused if %s", (...row) => {
    const [, view, answer, more, text] = row;
    expect(refusal(planRejoin(view, answer, { ...request, ...more }, false))).toContain(text);
  });
});

describe("the leader's validation of membership changes", () => {
  const near = { isReachable: true, lagEntriesCount: 1000 };
  const learnerOnly = after(
    three,
    planAdd(three, newcomer(4), { ...addFourth, suffrage: "learner" }),
  );

  it("accepts the promotion of a nearly caught-up learner, even if requested twice", () => {
    const plan = planPromote(learnerOnly, 4, near, 1000);
    expect(after(learnerOnly, plan).directory.members.at(-1)?.promotes).toBe(true);
    expect(planPromote(withFourth, 4, near, 1000)).toEqual({ kind: "done", memberId: 4 });
  });

  it.each([
    ["a voter", 2, near, "wrong_state: m2 is already a voter"],
    ["an unknown member", 9, near, "node_not_found: there is no member 9"],
    ["an unreachable learner", 4, { ...near, isReachable: false }, "it is not reachable"],
    [
      "a learner that is too far behind",
      4,
      { ...near, lagEntriesCount: 1001 },
      "it is 1001 entries behind, at most 1000 are allowed",
    ],
  ])("refuses to promote %s", (_, memberId, progress, text) => {
    expect(refusal(planPromote(learnerOnly, memberId, progress, 1000))).toContain(text);
  });

  it("removes a voter on a learner's promotion only if the learner replaces that voter", () => {
    const fourth = withFourth.directory.members.at(-1);
    const added = after(withFourth, planPromotion(withFourth, fourth ?? fail()));
    expect(added.directory.membership).toMatchObject({ voters: [1, 2, 3, 4], learners: [] });
    expect(added.directory.members.at(-1)).toMatchObject({ promotes: false, replaces: 0 });
    const successor = replacing.directory.members.at(-1) ?? fail();
    const placed = after(replacing, planPromotion(replacing, successor));
    expect(placed.directory.membership).toMatchObject({ voters: [1, 2, 4], learners: [] });
    expect(placed.directory.removed).toEqual([3]);
    const gone = after(replacing, planRemove(replacing, 3));
    const late = after(gone, planPromotion(gone, successor));
    expect(late.directory.membership.voters).toEqual([1, 2, 4]);
  });

  it("requires a leadership transfer before the leader is replaced or removed", () => {
    const third = { ...replacing, selfId: 3 };
    const successor = third.directory.members.at(-1) ?? fail();
    expect(planPromotion(third, successor)).toEqual({ kind: "handOver" });
    expect(planRemove(third, 3)).toEqual({ kind: "handOver" });
    const alone = { ...three, directory: founders(1) };
    expect(refusal(planRemove(alone, 1))).toContain("m1 is the only voter");
    expect(refusal(planRemove(three, 9))).toBe("node_not_found: there is no member 9");
    const gone = after(three, planRemove(three, 3));
    expect(refusal(planRemove(gone, 3))).toBe("node_not_found: member 3 was already removed");
    expect(gone.directory).toMatchObject({ removed: [3], membership: { voters: [1, 2] } });
  });
});

function fail(): never {
  throw new Error("there is such a member");
}

describe("the quorum check of a membership change", () => {
  const successor = replacing.directory.members.at(-1) ?? fail();
  it.each<[string, PlanView, Plan, number[], string | undefined]>([
    [
      "allows a removal if all voters are reachable",
      three,
      planRemove(three, 3),
      [1, 2, 3],
      undefined,
    ],
    [
      "refuses a removal that leaves 1 of 2 voters reachable",
      three,
      planRemove(three, 3),
      [1, 3],
      "removing m3 leaves the voters m1, m2: 2 of 2 are required, only m1 is reachable",
    ],
    [
      "refuses a promotion that leaves 2 of 4 voters reachable",
      withFourth,
      planPromotion(withFourth, withFourth.directory.members.at(-1) ?? fail()),
      [1, 4],
      "promoting m4 leaves the voters m1, m2, m3, m4: 3 of 4 are required, only m1, m4 are reachable",
    ],
    [
      "allows replacing the only unreachable voter",
      replacing,
      planPromotion(replacing, successor),
      [1, 2, 4],
      undefined,
    ],
    [
      "refuses a replacement if 2 of 3 current voters are unreachable",
      replacing,
      planPromotion(replacing, successor),
      [1, 4],
      "replacing m3 by m4 requires the current voters m1, m2, m3: 2 of 3 are required, only m1 is reachable",
    ],
    [
      "allows adding a learner even if most voters are unreachable",
      three,
      planAdd(three, newcomer(4), addFourth),
      [1],
      undefined,
    ],
    [
      "allows removing a learner even if most voters are unreachable",
      withFourth,
      planRemove(withFourth, 4),
      [1],
      undefined,
    ],
  ])("%s", (...row) => {
    const [, { directory }, plan, reachable, problem] = row;
    if (plan.kind !== "change") throw new Error("it is a change");
    expect(quorumProblem(directory, plan, (id) => reachable.includes(id))).toBe(problem);
  });
});

describe("after a lost response", () => {
  function described(...members: Partial<MemberView>[]): MembersDescription {
    const nobody: MemberView = {
      memberId: 1,
      nodeId: "",
      peerAddress: "",
      grpcAddress: "",
      suffrage: "voter",
      isLeader: false,
      promotes: false,
      replaces: 0,
      term: 0,
      lastLogIndex: 0,
      commitLogIndex: 0,
      appliedLogIndex: 0,
      lagEntriesCount: 0,
      lastContactMs: undefined,
    };
    const all = members.map((one) => ({ ...nobody, ...one }));
    return { clusterUuid: "c", epoch: 1, members: all, isJoint: false, removed: [3] };
  }

  const there = described({ memberId: 4, peerAddress: "h4:1", replaces: 2, isLeader: true });
  const first = described({ memberId: 1, peerAddress: "h1:1" });
  const learner = described({ memberId: 4, suffrage: "learner" });
  const wished = described({ memberId: 4, suffrage: "learner", promotes: true });
  const formerVoter = described({ memberId: 4, suffrage: "learner", promotes: true, spare: true });
  // On the host of the lost one, which votes until then and has the greater id.
  const sameHost = described(
    { memberId: 4, peerAddress: "h7:1", suffrage: "learner", replaces: 7 },
    { memberId: 7, peerAddress: "h7:1" },
  );
  it.each([
    ["`member add` counts as done if the new member is listed", { ...addFourth }, there, true, 4],
    [
      "`member add` does not count as done if the new member is not listed",
      { ...addFourth },
      described(),
      false,
      0,
    ],
    [
      "`member add` does not count as done if the address belongs to a pre-existing member",
      { ...addFourth, peerAddress: "h1:1" },
      first,
      false,
      0,
    ],
    [
      "`member replace` counts as done if the new member is listed as the replacement",
      { ...replaceThird, memberId: 2 },
      there,
      true,
      4,
    ],
    [
      "`member replace` counts as done if the old member is listed as removed",
      { ...replaceThird },
      there,
      true,
      4,
    ],
    [
      "`member replace` took no effect if a different member was replaced",
      { ...replaceThird, memberId: 5 },
      there,
      false,
      4,
    ],
    [
      "`member replace` does not count as done if the address belongs to a pre-existing member",
      { ...replaceThird, peerAddress: "h1:1" },
      first,
      false,
      0,
    ],
    [
      "`member replace` counts as done even if the old and new members share an address",
      { ...replaceThird, memberId: 7, peerAddress: "h7:1" },
      sameHost,
      true,
      4,
    ],
    [
      "`member remove` counts as done if the member is listed as removed",
      { kind: "remove", memberId: 3 } as const,
      there,
      true,
      3,
    ],
    [
      "`member remove` does not count as done if the member is still listed",
      { kind: "remove", memberId: 4 } as const,
      there,
      false,
      4,
    ],
    [
      "`member promote` counts as done if the learner has become a voter",
      { kind: "promote", memberId: 4 } as const,
      there,
      true,
      4,
    ],
    [
      "`member promote` counts as done if the promotion is queued",
      { kind: "promote", memberId: 4 } as const,
      wished,
      true,
      4,
    ],
    [
      "`member promote` does not count as done if no promotion is queued",
      { kind: "promote", memberId: 4 } as const,
      learner,
      false,
      4,
    ],
    [
      "`member promote` does not count as done if the member remains a non-voting standby",
      { kind: "promote", memberId: 4 } as const,
      formerVoter,
      false,
      4,
    ],
    [
      "a leadership transfer counts as done if the target is the leader",
      { kind: "transfer", memberId: 4 } as const,
      there,
      true,
      4,
    ],
    [
      "a leadership transfer does not count as done if the target is not the leader",
      { kind: "transfer", memberId: 2 } as const,
      there,
      false,
      4,
    ],
    [
      "a leadership transfer without a target counts as done if the leader has changed",
      { kind: "transfer", memberId: 0 } as const,
      there,
      true,
      4,
    ],
    [
      "a leadership transfer without a target does not count as done if there is no leader",
      { kind: "transfer", memberId: 0 } as const,
      learner,
      false,
      0,
    ],
  ])("%s", (...row) => {
    const [, request, view, reached, subject] = row;
    const asked = { firstLeader: 1, before: new Set([1, 2, 3, 7]) };
    expect(isGoalReached(request, view, asked)).toBe(reached);
    expect(subjectOf(request, view, asked)).toBe(subject);
  });
});

describe("a member whose address has changed", () => {
  it("gets its new address recorded only if it responds at that address", () => {
    const moved = after(three, planUpdate(three, newcomer(2), moveSecond));
    expect(moved.directory.members.map(({ address }) => address)).toEqual(["h1:1", "h7:1", "h3:1"]);
    expect(moved.directory.membership).toEqual(three.directory.membership);
    expect(planUpdate(moved, newcomer(2), moveSecond)).toEqual({ kind: "done", memberId: 2 });
    const another = planUpdate(three, newcomer(3), moveSecond);
    expect(refusal(another)).toBe("invalid_argument: the member at h7:1 is m3 (id 3), not m2");
    const nobody = planUpdate(three, newcomer(9), { ...moveSecond, memberId: 9 });
    expect(refusal(nobody)).toContain("node_not_found");
  });
});

describe("a removed member", () => {
  const fourth = { ...withFourth, selfId: 1 };

  it.each([
    ["shuts down when the only remaining voter confirms the removal", founders(2), [2]],
    ["shuts down when one of two remaining voters confirms the removal", founders(3), [2]],
    ["shuts down when two of three remaining voters confirm the removal", founders(4), [2, 3]],
    ["shuts down when a newly added master confirms the removal", founders(5), [77]],
  ])("%s", (_, directory, refusers) => {
    expect(canStop({ directory, selfId: 1 }, new Set(refusers))).toBe(true);
  });

  it.each([
    ["keeps running if only one of three voters confirms the removal", founders(4), [2]],
    ["keeps running if only one of four voters confirms the removal", founders(5), [2]],
    ["keeps running while no peer has confirmed the removal", founders(3), []],
  ])("%s", (_, directory, refusers) => {
    expect(canStop({ directory, selfId: 1 }, new Set(refusers))).toBe(false);
  });

  it("keeps running if only a learner confirms the removal", () => {
    expect(canStop(fourth, new Set([4]))).toBe(false);
    expect(canStop(fourth, new Set([4, 2]))).toBe(true);
  });
});
