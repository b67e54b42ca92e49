/**
 * Fakes `MemberAdmin`, which lists and changes the Raft members. The members are m1 (the leader),
 * m2 and m3. A test decides when a learner catches up, and how the next call fails.
 */
import { MasterError } from "../../../src/common/base/errors.js";
import type {
  MemberAdmin,
  MemberOperation,
  MemberOutcome,
  MembersView,
  MemberView,
} from "../../../src/master/cluster/member.js";
import type { CallOptions } from "../../../src/master/cluster/control-plane.js";

/** Returns the leader's view of a member that is up to date. */
function memberView(
  memberId: number,
  nodeId: string,
  overrides: Partial<MemberView> = {},
): MemberView {
  return {
    memberId,
    nodeId,
    peerAddress: `${nodeId}:9300`,
    grpcAddress: `${nodeId}:9301`,
    suffrage: "voter",
    isLeader: false,
    promotes: false, // True for a learner that becomes a voter once it has caught up.
    replaces: 0, // ID of the member that is removed at that promotion, or 0 for none.
    term: 7,
    lastLogIndex: 120,
    commitLogIndex: 119,
    appliedLogIndex: 118,
    lagEntriesCount: 0,
    lastContactMs: 40,
    ...overrides,
  };
}

export class FakeMemberAdmin implements MemberAdmin {
  view: MembersView = {
    clusterUuid: "cluster-uuid",
    epoch: 7, // The leader's Raft term.
    members: [
      memberView(101, "m1", { isLeader: true }),
      memberView(102, "m2"),
      memberView(103, "m3", { lagEntriesCount: 12, lastContactMs: undefined }),
    ],
    isJoint: false, // True during a change of the voters (joint consensus).
    removed: [99], // IDs of former members.
  };
  /** Thrown by the next calls of `members` or `administer`, oldest first. */
  readonly upcomingFailures: MasterError[] = [];
  readonly operations: MemberOperation[] = [];
  /** Options of all calls of `members` and `administer`, oldest first. */
  readonly receivedOptions: CallOptions[] = [];
  /** If false, `known` returns undefined, as on a master that has not joined a cluster. */
  isInCluster = true;
  /** Number of calls of `members` so far. */
  membersCallsCount = 0;
  /** Hook that runs before `members` returns, so that a test can advance the time. */
  onList: () => void = () => undefined;
  #nextMemberId = 201;

  members(options: CallOptions): Promise<MembersView> {
    this.membersCallsCount += 1;
    this.receivedOptions.push(options);
    const failure = this.upcomingFailures.shift();
    if (failure !== undefined) return Promise.reject(failure);
    this.onList();
    return Promise.resolve(this.view);
  }

  /** Returns m1's local view of the members. Unlike `members`, it never fails. */
  known(): MembersView | undefined {
    return this.isInCluster ? { ...this.view, seenBy: "m1" } : undefined;
  }

  administer(operation: MemberOperation, options: CallOptions): Promise<MemberOutcome> {
    this.operations.push(operation);
    this.receivedOptions.push(options);
    const failure = this.upcomingFailures.shift();
    if (failure !== undefined) return Promise.reject(failure);
    return Promise.resolve({ memberId: this.#apply(operation), after: this.view });
  }

  edit(memberId: number, change: Partial<MemberView>): void {
    this.#memberOrThrow(memberId);
    const members = this.view.members.map((member) =>
      member.memberId === memberId ? { ...member, ...change } : member,
    );
    this.view = { ...this.view, members };
  }

  /** Makes a learner a voter, and removes the member that it `replaces`, if any. */
  promoteCaughtUp(memberId: number): void {
    const { replaces } = this.#memberOrThrow(memberId);
    this.edit(memberId, { suffrage: "voter", promotes: false, replaces: 0, lagEntriesCount: 0 });
    if (replaces !== 0) this.drop(replaces);
  }

  drop(memberId: number): void {
    this.#memberOrThrow(memberId);
    const members = this.view.members.filter((member) => member.memberId !== memberId);
    this.view = { ...this.view, members, removed: [...this.view.removed, memberId] };
  }

  /** Returns the ID of the member that the operation adds or affects. */
  #apply(operation: MemberOperation): number {
    switch (operation.kind) {
      case "add":
        return this.#addLearner(operation.peerAddress, {
          promotes: operation.suffrage === "voter",
        });
      case "replace":
        this.#memberOrThrow(operation.memberId);
        return this.#addLearner(operation.peerAddress, {
          promotes: true,
          replaces: operation.memberId,
        });
      case "promote":
        this.edit(operation.memberId, { promotes: true });
        return operation.memberId;
      case "update":
        this.edit(operation.memberId, { peerAddress: operation.peerAddress });
        return operation.memberId;
      case "remove":
        this.drop(operation.memberId);
        return operation.memberId;
      case "transfer":
        // Member ID 0 lets the leader choose its successor. This fake chooses m2.
        return this.#transferLeadership(operation.memberId === 0 ? 102 : operation.memberId);
    }
  }

  #addLearner(peerAddress: string, overrides: Partial<MemberView>): number {
    const memberId = this.#nextMemberId;
    this.#nextMemberId += 1;
    const host = peerAddress.replace(/:.*/, "");
    const learner = memberView(memberId, host, {
      peerAddress,
      grpcAddress: "",
      suffrage: "learner",
      lagEntriesCount: 100,
      ...overrides,
    });
    this.view = { ...this.view, members: [...this.view.members, learner] };
    return memberId;
  }

  #transferLeadership(memberId: number): number {
    this.#memberOrThrow(memberId);
    for (const member of this.view.members) {
      this.edit(member.memberId, { isLeader: member.memberId === memberId });
    }
    this.view = { ...this.view, epoch: this.view.epoch + 1 };
    return memberId;
  }

  #memberOrThrow(memberId: number): MemberView {
    const found = this.view.members.find((member) => member.memberId === memberId);
    if (found !== undefined) return found;
    throw new MasterError("node_not_found", `there is no member ${String(memberId)}`);
  }
}
