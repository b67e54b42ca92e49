/**
 * Voting exclusions: the masters that a client intends to stop. Each is a hidden entry in the
 * record of cluster settings, so members of older releases store it, too.
 */

/** The way in which the client has named the master. `member` means that it was a member. */
export type ExclusionKind = "member" | "name" | "id";

export interface VotingExclusion {
  readonly name: string;
  readonly kind: string;
}

const prefix = "cluster.metadata.voting_exclusion.";

export function exclusionKey(name: string): string {
  return `${prefix}${name}`;
}

export function isExclusionKey(key: string): boolean {
  return key.startsWith(prefix);
}

export function votingExclusions(settings: Readonly<Record<string, string>>): VotingExclusion[] {
  return Object.entries(settings)
    .filter(([key]) => isExclusionKey(key))
    .map(([key, kind]) => ({ name: key.slice(prefix.length), kind }));
}
