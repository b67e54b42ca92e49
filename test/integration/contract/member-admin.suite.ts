/**
 * The contract of every implementation of member administration, on any member. A fixture provides
 * a cluster of three, and new members. The suite uses only the capability.
 */
import { afterEach, describe, expect, it } from "vitest";

import type {
  MemberOperation,
  MemberOutcome,
  MembersView,
  MemberView,
} from "../../../src/master/cluster/member.js";
import type { AdminWithTimeouts } from "../../support/cluster/with-timeouts.js";
import { codeOf } from "./control-plane.suite.js";

/** One cluster under test. */
export interface MemberAdminFixture {
  /** One per member. */
  readonly admins: readonly AdminWithTimeouts[];
  /** Starts a member that waits to be added; returns its peer address. */
  newcomer(): Promise<string>;
  /** Lets time pass until `call` is settled. */
  settle<T>(call: Promise<T>): Promise<T>;
  /** Stops a member in good order. */
  stop(member: number): Promise<void>;
  close(): Promise<void>;
}

const call = { budgetMs: 20_000 } as const;
const nobody = 424_242;

/** Runs the suite; `open` starts a cluster of three. */
export function memberAdminContract(name: string, open: () => Promise<MemberAdminFixture>): void {
  let fixture: MemberAdminFixture | undefined;
  const start = async (): Promise<MemberAdminFixture> => {
    fixture = await open();
    return fixture;
  };
  afterEach(async () => {
    await fixture?.close();
    fixture = undefined;
  });
  describe(`${name}: member administration`, () => {
    describeLooks(start);
    describeChanges(start);
    describeRefusals(start);
  });
}

function describeLooks(start: () => Promise<MemberAdminFixture>): void {
  it("all members report the same membership, with exactly one leader", async () => {
    const cluster = await start();
    const views = await Promise.all(cluster.admins.map((_, at) => look(cluster, at)));
    for (const view of views) {
      const ids = view.members.map(({ memberId }) => memberId);
      expect(ids).toEqual([...ids].sort((a, b) => a - b));
      expect(ids).toHaveLength(3);
      expect(view.members.filter(({ isLeader }) => isLeader)).toHaveLength(1);
      expect(view.members.every(({ suffrage }) => suffrage === "voter")).toBe(true);
      expect(view).toMatchObject({ isJoint: false, removed: [] });
      expect(view.seenBy).toBeUndefined();
      expect([view.clusterUuid, ids]).toEqual([
        views[0]?.clusterUuid,
        views[0]?.members.map(({ memberId }) => memberId),
      ]);
    }
  });

  it("without a quorum, a member can list only its locally known membership", async () => {
    const cluster = await start();
    const { members } = await look(cluster, 0);
    const leader = members.find(({ isLeader }) => isLeader)?.nodeId;
    // A leader without followers steps down only after an election timeout.
    const leads = (at: number): number => Number(adminOf(cluster, at).known()?.seenBy === leader);
    // The leader stops last. Otherwise, the two others could hold an election while it stops.
    const [left = 0, ...stopped] = [0, 1, 2].sort((one, other) => leads(one) - leads(other));
    for (const at of stopped) await cluster.stop(at);
    const asked = adminOf(cluster, left).members({ budgetMs: 5000 });
    expect(await cluster.settle(codeOf(asked))).toBe("no_leader");
    const known = adminOf(cluster, left).known();
    expect(known?.members.map(({ nodeId }) => nodeId)).toEqual(members.map((one) => one.nodeId));
    expect(members.map(({ nodeId }) => nodeId)).toContain(known?.seenBy);
  });
}

function describeChanges(start: () => Promise<MemberAdminFixture>): void {
  it("a learner that was added and then removed cannot be promoted", async () => {
    const cluster = await start();
    const peerAddress = await cluster.newcomer();
    const added = await change(cluster, 1, { kind: "add", peerAddress, suffrage: "learner" });
    expect(memberIn(added.after, added.memberId)).toMatchObject({
      peerAddress,
      suffrage: "learner",
      promotes: false,
    });
    const { memberId } = added;
    const removed = await change(cluster, 2, { kind: "remove", memberId });
    expect(removed.after.removed).toEqual([memberId]);
    expect(memberIn(removed.after, memberId)).toBeUndefined();
    const promoting = adminOf(cluster, 0).administer({ kind: "promote", memberId }, call);
    expect(await cluster.settle(codeOf(promoting))).toBe("node_not_found");
  });

  it("does not immediately demote a voter that is being replaced", async () => {
    const cluster = await start();
    const follower = (await look(cluster, 0)).members.find((one) => !one.isLeader)?.memberId ?? 0;
    const peerAddress = await cluster.newcomer();
    const replace = { kind: "replace", memberId: follower, peerAddress } as const;
    const { memberId, after } = await change(cluster, 0, replace);
    expect(memberIn(after, memberId)).toMatchObject({ promotes: true, replaces: follower });
    expect(memberIn(after, follower)?.suffrage).toBe("voter");
  });

  it("transfers leadership to the named member, or to any follower if none is named", async () => {
    const cluster = await start();
    const follower = (await look(cluster, 0)).members.find((one) => !one.isLeader)?.memberId ?? 0;
    for (const at of [0, 1]) {
      const moved = await change(cluster, at, { kind: "transfer", memberId: follower });
      expect(moved.memberId).toBe(follower);
      expect(leaderIn(await look(cluster, 2))).toBe(follower);
    }
    const { memberId } = await change(cluster, 0, { kind: "transfer", memberId: 0 });
    expect(memberId).not.toBe(follower);
    expect(leaderIn(await look(cluster, 1))).toBe(memberId);
  });
}

function describeRefusals(start: () => Promise<MemberAdminFixture>): void {
  it("rejects a change that names an unknown member", async () => {
    const cluster = await start();
    const peerAddress = await cluster.newcomer();
    const operations: MemberOperation[] = [
      { kind: "promote", memberId: nobody },
      { kind: "remove", memberId: nobody },
      { kind: "replace", memberId: nobody, peerAddress },
      { kind: "update", memberId: nobody, peerAddress },
      { kind: "transfer", memberId: nobody },
    ];
    for (const operation of operations) {
      const code = await cluster.settle(codeOf(adminOf(cluster, 1).administer(operation, call)));
      expect([operation.kind, code]).toEqual([operation.kind, "node_not_found"]);
    }
    const peerless = { kind: "add", peerAddress: "10.9.9.9:9300", suffrage: "voter" } as const;
    const adding = adminOf(cluster, 1).administer(peerless, call);
    expect(await cluster.settle(codeOf(adding))).toBe("invalid_argument");
  });

  it("rejects changes that would leave the voters without a quorum", async () => {
    const cluster = await start();
    await cluster.stop(2);
    const { members } = await look(cluster, 0);
    const up = members.filter((one) => one.isLeader || (one.lastContactMs ?? 1e9) < 500);
    const memberId = up.find((one) => !one.isLeader)?.memberId ?? 0;
    const removing = adminOf(cluster, 0).administer({ kind: "remove", memberId }, call);
    expect(await cluster.settle(codeOf(removing))).toBe("wrong_state");
    expect((await look(cluster, 1)).members).toHaveLength(3);
  });
}

function adminOf({ admins }: MemberAdminFixture, at: number): AdminWithTimeouts {
  const admin = admins[at];
  if (admin === undefined) throw new Error("the fixture has three members");
  return admin;
}

function look(cluster: MemberAdminFixture, at: number): Promise<MembersView> {
  return cluster.settle(adminOf(cluster, at).members(call));
}

function change(
  cluster: MemberAdminFixture,
  at: number,
  operation: MemberOperation,
): Promise<MemberOutcome> {
  return cluster.settle(adminOf(cluster, at).administer(operation, call));
}

function memberIn(view: MembersView, memberId: number): MemberView | undefined {
  return view.members.find((member) => member.memberId === memberId);
}

function leaderIn(view: MembersView): number | undefined {
  return view.members.find((member) => member.isLeader)?.memberId;
}
