/** Limits and intervals of the leader's work for lifecycle policies. */

export const limits = {
  /** Number of checked indices, and their time, in one iteration of the event loop. */
  checksCountMax: 200,
  sliceMs: 4,
  proposalsCountMax: 32,
  /** Minimum time between two rounds over the indices whose wait ends without an event. */
  roundGapMs: 500,
  /** A round includes a blocked index after a change of the state, and at this interval. */
  retryIntervalMs: 60_000,
  /** Rate of the shards in all reports that are requested for conditions on sizes. */
  reportedShardsPerSecCount: 10_000,
} as const;
