/** Formats the members of a cluster as a short text, which tests of membership changes compare. */

export interface MemberSummary {
  /** Number of the machine, a single digit. */
  readonly machine: number;
  readonly isVoter: boolean;
  readonly isAway: boolean;
  /** True if the machine had another member ID before. */
  readonly isNew: boolean;
  readonly spare?: boolean | undefined;
  /** True if the member becomes a voter once it has caught up. */
  readonly promotes: boolean;
}

/**
 * Lists the voters, then `|` and the learners. For example, `124 | 3x d5 6'` has the voters 1, 2
 * and 4. Learner 3 is unreachable (x), 5 was demoted from voter (d), and 6 has a new ID (').
 */
export function membersText(members: readonly MemberSummary[]): string {
  const label = ({ machine, spare, promotes, isNew, isAway }: MemberSummary): string =>
    `${spare && promotes ? "d" : ""}${String(machine)}${isNew ? "'" : ""}${isAway ? "x" : ""}`;
  const sorted = [...members].sort(
    (a, b) => a.machine - b.machine || Number(a.isNew) - Number(b.isNew),
  );
  const voters = sorted.filter(({ isVoter }) => isVoter).map(label);
  const learners = sorted.filter(({ isVoter }) => !isVoter).map(label);
  return learners.length === 0 ? voters.join("") : `${voters.join("")} | ${learners.join(" ")}`;
}
