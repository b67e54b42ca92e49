/**
 * Checks that a leader still has a majority, before a member gives up its data to rejoin
 * (healing.ts, revival.ts).
 *
 * Invariant: a member moves its data to `set-aside/` only after other voters with intact data have
 * responded and form a majority. Otherwise, the cluster could lose its last quorum.
 *
 * The leader's response is not enough: after losing its followers, it still reports itself as the
 * leader for up to an election timeout. If two of three members with damaged data restart in that
 * time, both would trust the leader and give up their data. So the member probes each voter
 * directly, which also works with older releases. A member with damaged data does not respond, or
 * it lists no members.
 */
import { counted } from "../../../../common/base/counted.js";
import { compareNumbers } from "../../../../common/base/sorted.js";
import { majorityCount } from "../../../raft/quorum.js";
import type { MemberId } from "../../../raft/types.js";
import type { PeerProbeResponse } from "../../../peers/types.js";
import type { ProbedAddress } from "./probe-peers.js";

export interface DependentMember {
  readonly memberId: MemberId;
  readonly clusterUuid: string;
}

export interface LeaderSupport {
  /** Nonces (random process IDs) of the voters that responded with intact data, ascending. */
  readonly processes: readonly number[];
  readonly missingCount: number;
}

/**
 * Counts the voters that have responded with intact data. While the voters change, the leader lists
 * the old and the new ones, and a majority of that combined list is required.
 */
export function supportOf(
  leader: Pick<PeerProbeResponse, "members">,
  probed: readonly ProbedAddress[],
  self: DependentMember,
): LeaderSupport {
  const voters = leader.members.filter(({ suffrage }) => suffrage === "voter");
  const processes = new Map<MemberId, number>();
  for (const { response } of otherMembersOf(probed, self)) {
    const { memberId, members, nonce } = response;
    const isVoter = voters.some((voter) => voter.memberId === memberId);
    if (isVoter && members.length > 0) processes.set(memberId, nonce);
  }
  const requiredCount = voters.length === 0 ? 1 : majorityCount(voters.length);
  return {
    processes: [...processes.values()].sort(compareNumbers),
    missingCount: Math.max(0, requiredCount - processes.size),
  };
}

export function missingSupportText(address: string, { missingCount }: LeaderSupport): string {
  const missing = counted(missingCount, "more voter");
  return `${address} is the leader, but ${missing} with intact data must respond to this member`;
}

/** Addresses of all other members that the responding ones know. */
export function knownAddresses(
  probed: readonly ProbedAddress[],
  self: DependentMember,
): readonly string[] {
  return otherMembersOf(probed, self).flatMap(({ response }) =>
    response.members.flatMap((one) => (one.memberId === self.memberId ? [] : one.address)),
  );
}

function otherMembersOf(
  probed: readonly ProbedAddress[],
  { memberId, clusterUuid }: DependentMember,
): readonly { readonly response: PeerProbeResponse }[] {
  return probed.flatMap(({ response }) => {
    const isOther = response?.memberId !== memberId;
    return response?.bootstrapRecord?.clusterUuid === clusterUuid && isOther ? [{ response }] : [];
  });
}
