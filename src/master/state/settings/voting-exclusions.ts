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

type Settings = Readonly<Record<string, string>>;

const prefix = "cluster.metadata.voting_exclusion.";
const requestPrefix = "cluster.metadata.voting_exclusion_request.";

export function exclusionKey(name: string): string {
  return `${prefix}${name}`;
}

export function isExclusionKey(key: string): boolean {
  return key.startsWith(prefix) || key.startsWith(requestPrefix);
}

/** The entry of a request that is still being checked. Its value is a list of names. */
export function requestKey(requestId: string): string {
  return `${requestPrefix}${requestId}`;
}

export function votingExclusions(settings: Settings): VotingExclusion[] {
  return Object.entries(settings)
    .filter(([key]) => key.startsWith(prefix))
    .map(([key, kind]) => ({ name: key.slice(prefix.length), kind }));
}

/** The excluded masters, and those of requests that are still being checked. */
export function leavingNames(settings: Settings): string[] {
  const requested = Object.entries(settings)
    .filter(([key]) => key.startsWith(requestPrefix))
    .flatMap(([, names]) => names.split(","));
  return [...new Set([...votingExclusions(settings).map(({ name }) => name), ...requested])];
}
