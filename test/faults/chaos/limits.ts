/** Bounds of a chaos run, and how long its parts may take. */
/** Members that run at a time, and places for them: one more, for a newcomer. */
export const membersCount = 3;
export const placesCount: number = membersCount + 1;

export const dataNodesCount = 3;

export const minutesMax: number = 24 * 60;
export const failoverKillsCountMax = 10_000;
export const lostMastersRunsCountMax = 1000;
/** Runs of at least this length must include every kind of fault. */
export const allKindsMinutesMin = 5;

/** Capacity of a member's disk, and the reserve below which it counts as nearly full. */
export const diskBytes: number = 256 * 1024 * 1024;
export const clientsCount = 8;
/** Names that clients fight over at a time. */
export const activeNamesCount = 4;
/** Calls for one name before it is replaced, because the checker's work grows with them. */
export const callsPerNameMax = 150;
export const callTimeoutMs = 3000;
/** Interval between the creations of names that are never deleted. */
export const keptEveryMs = 1000;
/** A run with fewer acknowledged writes is not a meaningful test. */
export const writesPerMinuteMin = 20;
/** Pauses between two calls of a client, and after a failed call. */
export const thinkMs = 15;
export const backOffMs = 150;
/** Intervals between reads of the contended names, and between reads of all names. */
export const partReadEveryMs = 500;
export const wholeReadEveryMs = 20_000;

/** Clients that create indices and write documents, and the indices that they keep. */
export const documentClientsCount = 2;
export const documentIndicesCountMax = 40;
/** Documents that a client writes to a new index, and to each of some older ones. */
export const firstDocumentsCount = 8;
export const olderIndicesCount = 2;
/** Includes the time in which a primary has an unreachable replica removed. */
export const documentTimeoutMs = 10_000;
/** Time that a client writes to one new index, and pauses between its documents. */
export const firstDocumentsMs = 10_000;
export const documentPauseMinMs = 2;
export const documentPauseMaxMs = 50;
/** Pause after each index. */
export const documentIndexEveryMs = 300;
/** A run with fewer acknowledged documents per minute is not a meaningful test. */
export const documentsPerMinuteMin = 60;

/** Clients of quidditch-node, the IDs that they use at a time, and the average calls for each. */
export const httpClientsCount = 6;
export const activeIdsCount = 8;
export const callsPerIdMax = 30;
/** With values of this length, a copy seals a segment after at most 64 documents. */
export const valueLength: number = 32 * 1024;
/** Time for which a write waits for a primary. */
export const documentWaitMs = 2000;
/** Longer than a node repeats a request, so that none is still running at the end. */
export const httpTimeoutMs = 45_000;

/** An import of this many documents has three bulk requests. */
export const transferDocumentsCount = 10_100;
/** Later rounds only export, so that a long run does not fill the disks. */
export const importsCountMax = 8;
export const transferPauseMs = 1000;
/** An import or export is killed after a random number of changes to its files, up to this one. */
export const fileChangesCountMax = 50;
/** It is also killed after this many repeated requests. */
export const retriesCountMax = 4;

/** Lines in each of the two indices that the search page reads. */
export const pageLinesCount = 300;
/** The lines and the histogram each wait 8 s for a missing shard, so several visits overlap. */
export const visitorsCount = 2;
export const visitMsMax = 40_000;
export const visitPauseMs = 4000;

/** Deadline of one request for the routing, and the wait for a new primary in it. */
export const routingTimeoutMs = 1000;
export const promotionPollMs = 5;
export const promotionWithinMs = 10_000;
/** Minimum time for which all primaries are started before a fault of data nodes. */
export const servingMs = 2000;

/** Delay before restarting a member that has exited, as with a service manager. */
export const restartAfterMs = 300;
/** Time limits for a cluster to form, and to agree after the last fault. */
export const formWithinMs = 30_000;
export const healWithinMs = 60_000;
/** Time after which a step that needs a leader suspends new faults. */
export const suspendAfterMs = 12_000;
/** Shorter, so that running faults and one failed attempt still end within `formWithinMs`. */
export const registrationSuspendAfterMs = 4000;
/** Time limits for an operator's call and for a replacement. */
export const adminTimeoutMs = 8000;
export const replaceWithinMs = 25_000;

/** Pause between two requests that rewrite the segments of an index. */
export const rewritePauseMs = 5000;
