/** A short notation for the members of a cluster. */

export interface NamedMember {
  readonly machine: number;
  readonly isVoter: boolean;
  readonly isAway: boolean;
  /** True if the machine had another member ID before. */
  readonly isNew: boolean;
  readonly spare?: boolean | undefined;
  readonly promotes: boolean;
}

/**
 * Voters and others, for example `124 | 3x d5 6'`. x = does not respond, d = has lost its vote,
 * ' = has a new ID.
 */
export function membersText(members: readonly NamedMember[]): string {
  const name = ({ machine, spare, promotes, isNew, isAway }: NamedMember): string =>
    `${spare && promotes ? "d" : ""}${String(machine)}${isNew ? "'" : ""}${isAway ? "x" : ""}`;
  const sorted = [...members].sort(
    (a, b) => a.machine - b.machine || Number(a.isNew) - Number(b.isNew),
  );
  const voters = sorted.filter(({ isVoter }) => isVoter).map(name);
  const others = sorted.filter(({ isVoter }) => !isVoter).map(name);
  return others.length === 0 ? voters.join("") : `${voters.join("")} | ${others.join(" ")}`;
}
