/**
 * Counts for how many of the leader's periodic checks each member has been absent (`awayChecks`),
 * has kept up with the log (`steadyChecks`), or has waited as a new learner for its promotion
 * (`joiningChecks`). replacement.ts bases automatic membership changes on these counts, and treats
 * a member as lost when its `awayChecks` reach `lostAfterChecks`.
 */
import type { MemberId } from "../../../raft/types.js";
import { promoteLagEntriesMax } from "../../limits.js";
import type { ObservedMember } from "./replacement.js";

export interface Observation {
  readonly memberId: MemberId;
  readonly isReachable: boolean;
  readonly lagEntriesCount: number;
  readonly isJoining: boolean;
}

type Counts = Omit<ObservedMember, "isDiskLow" | "release">;

/**
 * A member keeps up if it is reachable, has a small lag, and has all entries that the leader had at
 * the previous check. The last condition matters for short logs, where a learner without any entry
 * has a small lag too. A new leader starts all counts at zero.
 */
export class MemberWatch {
  #members = new Map<MemberId, Counts>();
  /** Last log position of the leader at the previous check, or undefined before the first. */
  #lastLogIndex: number | undefined;
  #previousVoters: string | undefined;
  #term = 0;
  #checksSinceChange = 0;

  get checksSinceChange(): number {
    return this.#checksSinceChange;
  }

  get members(): ReadonlyMap<MemberId, Counts> {
    return this.#members;
  }

  /** Each call counts as one check, however much time has passed since the previous call. */
  check(
    observed: readonly Observation[],
    cluster: {
      readonly term: number;
      readonly lastLogIndex: number;
      readonly voters: readonly MemberId[];
      readonly lostAfterChecks: number;
    },
  ): void {
    const { term, lastLogIndex, lostAfterChecks } = cluster;
    // A member can lose and regain leadership between two checks.
    if (term !== this.#term) this.forget();
    this.#term = term;
    const previousLogIndex = this.#lastLogIndex ?? lastLogIndex;
    this.#lastLogIndex = lastLogIndex;
    const voters = cluster.voters.join();
    const isChanged = voters !== this.#previousVoters;
    this.#previousVoters = voters;
    this.#checksSinceChange = isChanged ? 0 : this.#checksSinceChange + 1;
    const members = observed.map((one): [MemberId, Counts] => {
      const { isJoining } = one;
      const before = this.#members.get(one.memberId) ?? noCounts;
      const match = Math.max(0, lastLogIndex - one.lagEntriesCount);
      const keepsUp =
        one.isReachable && one.lagEntriesCount <= promoteLagEntriesMax && match >= previousLogIndex;
      const now = { isAway: !one.isReachable, keepsUp, match, isJoining };
      const counts = nextCounts(now, before, lostAfterChecks);
      // `awayChecks` restarts at 0 when the voters change, so that one absence causes at most one
      // change of the voters.
      return [one.memberId, isChanged ? { ...counts, awayChecks: 0 } : counts];
    });
    this.#members = new Map(members);
  }

  forget(): void {
    this.#members.clear();
    this.#lastLogIndex = undefined;
    this.#previousVoters = undefined;
  }
}

const noCounts: Counts = {
  isAway: false,
  awayChecks: 0,
  keepsUp: false,
  steadyChecks: 0,
  interruptionsCount: 0,
  isJoining: false,
  joiningChecks: 0,
  match: 0,
};

function nextCounts(
  now: Pick<Counts, "isAway" | "keepsUp" | "match" | "isJoining">,
  before: Counts,
  lostAfterChecks: number,
): Counts {
  const { isAway, keepsUp, isJoining } = now;
  const { steadyChecks, interruptionsCount, joiningChecks } = before;
  // `awayChecks` falls by one at each check while the member keeps up. It is first capped at
  // `lostAfterChecks`, or it would take as long to reach 0 as the member was absent.
  const awayChecks = keepsUp ? Math.min(before.awayChecks, lostAfterChecks) : before.awayChecks;
  const change = isAway ? 1 : keepsUp ? -1 : 0;
  return {
    ...now,
    awayChecks: Math.max(0, awayChecks + change),
    steadyChecks: keepsUp && before.keepsUp ? steadyChecks + 1 : 0,
    interruptionsCount: interruptionsCount + Number(before.keepsUp && !keepsUp),
    joiningChecks: isJoining && before.isJoining ? joiningChecks + 1 : 0,
  };
}
