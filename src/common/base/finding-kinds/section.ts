/** The form of the entries in the table of findings (../finding-kinds.ts). */

/**
 * `critical`: documents cannot be read or written, or the cluster has no leader. `warning`: one
 * more routine event can do harm, or an operator must act. `info`: nothing needs to be done.
 */
export const severities = ["critical", "warning", "info"] as const;
export type Severity = (typeof severities)[number];

export interface KindFlags {
  /** The member that reports it has no leader, so `status` prefers the report of another member. */
  readonly isLeaderless?: true;
  /** While a master reports it about itself, the other masters must keep running. */
  readonly isStopObstacle?: true;
  /** The other masters reject this master's certificate, which can prevent an election. */
  readonly isRejectedByPeers?: true;
  /** `/ready` lists it as a problem of the certificates. */
  readonly isListedByReady?: true;
}

export interface KindFacts extends KindFlags {
  /** Possible severities, the highest first. `newFinding` uses the first one by default. */
  readonly severities: readonly [Severity, ...Severity[]];
  /** Markdown for docs/findings.md, like `remedy`. */
  readonly cause: string;
  readonly remedy: string;
}

export type Section<Kind extends string = string> = Readonly<Record<Kind, KindFacts>>;
