/**
 * Applies membership changes to a Raft configuration, and encodes them for log entries. An invalid
 * change is a result, not an exception, because it can come from an operator.
 */
import { assert, assertDefined, assertNever } from "../../common/base/assert.js";
import { sortedNumbers } from "../../common/base/sorted.js";
import {
  type MemberId,
  type Membership,
  type MembershipChange,
  type MembershipStep,
  noMember,
} from "./types.js";
import { membershipContextBytesMax, membershipStepCountMax } from "./limits.js";

export type MembershipProblem =
  | "alreadyJoint"
  | "notJoint"
  | "simpleInJoint"
  | "noVoters"
  | "allVotersRemoved"
  | "severalVotersChanged";

export type MembershipOutcome =
  | { readonly ok: true; readonly membership: Membership }
  | { readonly ok: false; readonly problem: MembershipProblem };

export const emptyMembership: Membership = {
  voters: [],
  votersOutgoing: [],
  learners: [],
  learnersNext: [],
  autoLeave: false,
};

interface Draft {
  readonly voters: Set<MemberId>;
  readonly votersOutgoing: Set<MemberId>;
  readonly learners: Set<MemberId>;
  readonly learnersNext: Set<MemberId>;
}

/**
 * The three kinds of change: `simple` adds or removes at most one voter, so that the majorities
 * before and after it overlap. Larger changes use `enterJoint` and then `leaveJoint`, between which
 * a quorum needs majorities of both the new (incoming) and the old (outgoing) voters.
 */
export const changer = {
  simple(from: Membership, steps: readonly MembershipStep[]): MembershipOutcome {
    assertMembership(from);
    if (isJoint(from)) return { ok: false, problem: "simpleInJoint" };
    const draft = draftOf(from);
    if (!applySteps(draft, steps)) return { ok: false, problem: "allVotersRemoved" };
    if (differenceCount(from.voters, draft.voters) > 1) {
      return { ok: false, problem: "severalVotersChanged" };
    }
    assert(draft.votersOutgoing.size === 0, "a simple change has no outgoing voters");
    return finish(draft, "stay");
  },

  enterJoint(
    from: Membership,
    leave: "auto" | "explicit",
    steps: readonly MembershipStep[],
  ): MembershipOutcome {
    assertMembership(from);
    if (isJoint(from)) return { ok: false, problem: "alreadyJoint" };
    if (from.voters.length === 0) return { ok: false, problem: "noVoters" };
    const draft = draftOf(from);
    for (const member of from.voters) draft.votersOutgoing.add(member);
    if (!applySteps(draft, steps)) return { ok: false, problem: "allVotersRemoved" };
    assert(draft.votersOutgoing.size === from.voters.length, "all old voters are outgoing voters");
    return finish(draft, leave === "auto" ? "autoLeave" : "stay");
  },

  leaveJoint(from: Membership): MembershipOutcome {
    assertMembership(from);
    if (!isJoint(from)) return { ok: false, problem: "notJoint" };
    const draft = draftOf(from);
    for (const member of draft.learnersNext) draft.learners.add(member);
    draft.learnersNext.clear();
    draft.votersOutgoing.clear();
    assert(draft.voters.size > 0, "there is at least one incoming voter");
    return finish(draft, "stay");
  },
} as const;

function isLeaveJoint(change: MembershipChange): boolean {
  return change.steps.length === 0 && change.transition === "auto";
}

export function changeMembership(from: Membership, change: MembershipChange): MembershipOutcome {
  assertMembership(from);
  if (isLeaveJoint(change)) return changer.leaveJoint(from);
  if (change.transition === "auto" && change.steps.length === 1) {
    return changer.simple(from, change.steps);
  }
  const leave = change.transition === "jointExplicit" ? "explicit" : "auto";
  assert(change.steps.length !== 1 || change.transition !== "auto", "one step is a simple change");
  return changer.enterJoint(from, leave, change.steps);
}

export function isJoint(membership: Membership): boolean {
  const joint = membership.votersOutgoing.length > 0;
  return joint;
}

export function isVoter(membership: Membership, member: MemberId): boolean {
  return membership.voters.includes(member) || membership.votersOutgoing.includes(member);
}

export function isMember(membership: Membership, member: MemberId): boolean {
  return isVoter(membership, member) || membership.learners.includes(member);
}

/** Returns the incoming and the outgoing voters, sorted. */
export function votingMembers(membership: Membership): readonly MemberId[] {
  if (!isJoint(membership)) return membership.voters;
  const union = new Set([...membership.voters, ...membership.votersOutgoing]);
  return sortedNumbers(union);
}

/** Returns voters and learners, sorted. */
export function allMembers(membership: Membership): readonly MemberId[] {
  const voting = votingMembers(membership);
  return sortedNumbers([...voting, ...membership.learners]);
}

export function assertMembership(membership: Membership): void {
  assertAscending(membership.voters);
  assertAscending(membership.votersOutgoing);
  assertAscending(membership.learners);
  assertAscending(membership.learnersNext);
  const outgoing = new Set(membership.votersOutgoing);
  const voters = new Set(membership.voters);
  for (const member of membership.learnersNext) {
    assert(outgoing.has(member), "a future learner is an outgoing voter");
    assert(!voters.has(member), "a future learner is not an incoming voter");
  }
  for (const member of membership.learners) {
    assert(!outgoing.has(member), "a learner is not an outgoing voter");
    assert(!voters.has(member), "a learner is not a voter");
  }
  assert(outgoing.size > 0 || !membership.autoLeave, "autoLeave needs a joint configuration");
  assert(
    outgoing.size > 0 || membership.learnersNext.length === 0,
    "only a joint configuration has future learners",
  );
  assert(outgoing.size === 0 || voters.size > 0, "a joint configuration has incoming voters");
}

function assertAscending(members: readonly MemberId[]): void {
  let previous: MemberId = noMember;
  for (const member of members) {
    assert(member > previous, "member lists are sorted and have no duplicates");
    previous = member;
  }
}

function draftOf(membership: Membership): Draft {
  const draft = {
    voters: new Set(membership.voters),
    votersOutgoing: new Set(membership.votersOutgoing),
    learners: new Set(membership.learners),
    learnersNext: new Set(membership.learnersNext),
  };
  assert(draft.voters.size === membership.voters.length, "voters are distinct");
  assert(draft.learners.size === membership.learners.length, "learners are distinct");
  return draft;
}

/** Returns false if there are no voters left. */
function applySteps(draft: Draft, steps: readonly MembershipStep[]): boolean {
  for (const step of steps) {
    if (step.member === noMember) continue;
    assert(step.member > 0, "a member id is positive");
    switch (step.kind) {
      case "addVoter":
        addVoter(draft, step.member);
        break;
      case "addLearner":
        addLearner(draft, step.member);
        break;
      case "remove":
        remove(draft, step.member);
        break;
      // This step changes no list, and only carries the change's `context`, such as a new address.
      case "update":
        break;
      default:
        assertNever(step.kind, "unknown membership step");
    }
  }
  return draft.voters.size > 0;
}

function addVoter(draft: Draft, member: MemberId): void {
  draft.learners.delete(member);
  draft.learnersNext.delete(member);
  draft.voters.add(member);
  assert(!draft.learners.has(member), "a voter is not a learner");
  assert(!draft.learnersNext.has(member), "a voter will not become a learner");
}

/**
 * An outgoing voter keeps its vote until the joint configuration ends, and waits in `learnersNext`
 * to become a learner then.
 */
function addLearner(draft: Draft, member: MemberId): void {
  if (draft.learners.has(member)) return;
  remove(draft, member);
  if (draft.votersOutgoing.has(member)) draft.learnersNext.add(member);
  else draft.learners.add(member);
  assert(!draft.voters.has(member), "a learner is not a voter");
}

function remove(draft: Draft, member: MemberId): void {
  draft.voters.delete(member);
  draft.learners.delete(member);
  draft.learnersNext.delete(member);
}

function differenceCount(before: readonly MemberId[], after: ReadonlySet<MemberId>): number {
  const removed = before.filter((member) => !after.has(member)).length;
  const kept = before.length - removed;
  return removed + (after.size - kept);
}

function finish(draft: Draft, leave: "autoLeave" | "stay"): MembershipOutcome {
  const membership: Membership = {
    voters: sortedNumbers(draft.voters),
    votersOutgoing: sortedNumbers(draft.votersOutgoing),
    learners: sortedNumbers(draft.learners),
    learnersNext: sortedNumbers(draft.learnersNext),
    autoLeave: leave === "autoLeave",
  };
  assertMembership(membership);
  assert(membership.voters.length > 0, "a change leaves at least one voter");
  return { ok: true, membership };
}

const encodingVersion = 1;
const headBytes = 4;
const stepBytes = 9;
const contextLengthBytes = 4;

const transitions = ["auto", "jointImplicit", "jointExplicit"] as const;
const stepKinds = ["addVoter", "addLearner", "remove", "update"] as const;

export const leaveJointChange: MembershipChange = {
  transition: "auto",
  steps: [],
  context: new Uint8Array(0),
};

export function isEncodable(change: MembershipChange): boolean {
  return (
    change.steps.length <= membershipStepCountMax &&
    change.context.length <= membershipContextBytesMax &&
    change.steps.every((step) => Number.isSafeInteger(step.member) && step.member > noMember)
  );
}

/**
 * Encodes a change as the data of a log entry, with exactly one encoding for each change.
 *
 * Fields with their sizes in bytes, big-endian: version (1), transition (1), number of steps (2),
 * kind (1) and member ID (8) of each step, length of the context (4), context.
 */
export function encodeMembershipChange(change: MembershipChange): Uint8Array {
  assert(isEncodable(change), "a membership change is within its bounds");
  const stepsBytes = change.steps.length * stepBytes;
  const bytes = new Uint8Array(headBytes + stepsBytes + contextLengthBytes + change.context.length);
  const view = new DataView(bytes.buffer);
  view.setUint8(0, encodingVersion);
  view.setUint8(1, transitions.indexOf(change.transition));
  view.setUint16(2, change.steps.length);
  let at = headBytes;
  for (const step of change.steps) {
    view.setUint8(at, stepKinds.indexOf(step.kind));
    view.setUint32(at + 1, Math.floor(step.member / 2 ** 32));
    view.setUint32(at + 5, step.member % 2 ** 32);
    at += stepBytes;
  }
  view.setUint32(at, change.context.length);
  bytes.set(change.context, at + contextLengthBytes);
  return bytes;
}

/** Returns undefined unless the bytes are exactly one change in this version of the encoding. */
export function decodeMembershipChange(bytes: Uint8Array): MembershipChange | undefined {
  if (bytes.length < headBytes + contextLengthBytes) return undefined;
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (view.getUint8(0) !== encodingVersion) return undefined;
  const transition = transitions[view.getUint8(1)];
  if (transition === undefined) return undefined;
  const stepCount = view.getUint16(2);
  if (stepCount > membershipStepCountMax) return undefined;
  const contextAt = headBytes + stepCount * stepBytes + contextLengthBytes;
  if (bytes.length < contextAt) return undefined;
  const contextBytes = view.getUint32(contextAt - contextLengthBytes);
  if (contextBytes > membershipContextBytesMax) return undefined;
  if (bytes.length !== contextAt + contextBytes) return undefined;
  const steps: MembershipStep[] = [];
  for (let i = 0; i < stepCount; i += 1) {
    const step = decodeStep(view, headBytes + i * stepBytes);
    if (step === undefined) return undefined;
    steps.push(step);
  }
  const change = { transition, steps, context: bytes.slice(contextAt) };
  return change;
}

export function committedMembershipChange(bytes: Uint8Array): MembershipChange {
  const change = decodeMembershipChange(bytes);
  return assertDefined(change, "a committed membership entry can be decoded");
}

function decodeStep(view: DataView, at: number): MembershipStep | undefined {
  const kind = stepKinds[view.getUint8(at)];
  const member = view.getUint32(at + 1) * 2 ** 32 + view.getUint32(at + 5);
  if (kind === undefined || member === noMember || !Number.isSafeInteger(member)) return undefined;
  return { kind, member };
}
