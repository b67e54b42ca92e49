/** Formats the members of a cluster as a short text, which tests of membership changes compare. */

export interface MemberSummary {
  /** Number of the machine, a single digit. */
  readonly machine: number;
  readonly isVoter: boolean;
  /** True if the member is unreachable. */
  readonly isAway: boolean;
  /** True if the machine was reinstalled, and so has a new member ID. */
  readonly isNew: boolean;
  /** True for a spare: a standby learner. A spare with `promotes` is a demoted voter. */
  readonly spare?: boolean | undefined;
  /** True if the member becomes a voter once it has caught up. */
  readonly promotes: boolean;
}

/**
 * Lists the voters, then `|` and the learners. For example, `124 | 3x d5 6'` has the voters 1, 2
 * and 4, and three learners: 3 is away (x), 5 is a demoted voter (d), and 6 has a new ID (').
 */
export function membersText(members: readonly MemberSummary[]): string {
  const label = ({ machine, spare, promotes, isNew, isAway }: MemberSummary): string => {
    const isDemoted = spare && promotes;
    return `${isDemoted ? "d" : ""}${String(machine)}${isNew ? "'" : ""}${isAway ? "x" : ""}`;
  };
  const sorted = [...members].sort(
    (a, b) => a.machine - b.machine || Number(a.isNew) - Number(b.isNew),
  );
  const voters = sorted.filter(({ isVoter }) => isVoter).map(label);
  const learners = sorted.filter(({ isVoter }) => !isVoter).map(label);
  return learners.length === 0 ? voters.join("") : `${voters.join("")} | ${learners.join(" ")}`;
}
