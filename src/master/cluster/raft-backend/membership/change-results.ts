/** Finds the result of a membership change whose response was lost, from the list of members. */
import type { MemberRequest, MembersDescription } from "../../../peers/types.js";
import { type MemberId, noMember } from "../../../raft/types.js";
import type { MemberView } from "../../../../common/base/members.js";

export interface StateBefore {
  /** Leader that received the operation. */
  readonly firstLeader: MemberId;
  /** IDs of the members before the operation. */
  readonly before: ReadonlySet<MemberId>;
}

/** True if the members are as requested, which shows the outcome after a lost response. */
export function isGoalReached(
  request: MemberRequest,
  after: MembersDescription,
  { firstLeader, before }: StateBefore,
): boolean {
  const find = (memberId: MemberId): MemberView | undefined =>
    after.members.find((member) => member.memberId === memberId);
  switch (request.kind) {
    case "list":
      return true;
    case "add":
      return newcomersAt(request.peerAddress, after, before).length > 0;
    case "promote":
      return isPromoted(find(request.memberId));
    case "remove":
      return after.removed.includes(request.memberId);
    case "replace":
      return isReplaced(request, after, before);
    case "update":
      return find(request.memberId)?.peerAddress === request.peerAddress;
    case "transfer":
      return request.memberId === noMember
        ? after.members.some((member) => member.isLeader && member.memberId !== firstLeader)
        : find(request.memberId)?.isLeader === true;
    case "rejoin":
      return find(request.newMemberId) !== undefined;
  }
}

function isPromoted(member: MemberView | undefined): boolean {
  return member?.suffrage === "voter" || (member?.promotes === true && member.spare !== true);
}

function isReplaced(
  { memberId, peerAddress }: Extract<MemberRequest, { kind: "replace" }>,
  after: MembersDescription,
  before: ReadonlySet<MemberId>,
): boolean {
  const there = newcomersAt(peerAddress, after, before);
  const isPlanned = there.some((member) => member.replaces === memberId);
  return isPlanned || (after.removed.includes(memberId) && there.length > 0);
}

function newcomersAt(
  address: string,
  { members }: MembersDescription,
  before: ReadonlySet<MemberId>,
): MemberView[] {
  return members.filter((one) => one.peerAddress === address && !before.has(one.memberId));
}

/** The member that a finished operation has added or changed. */
export function subjectOf(
  request: MemberRequest,
  after: MembersDescription,
  { before }: StateBefore,
): MemberId {
  switch (request.kind) {
    case "list":
      return noMember;
    case "rejoin":
      return request.newMemberId;
    case "add":
    case "replace":
      return newcomersAt(request.peerAddress, after, before).at(-1)?.memberId ?? noMember;
    case "transfer":
      return after.members.find((member) => member.isLeader)?.memberId ?? noMember;
    default:
      return request.memberId;
  }
}
