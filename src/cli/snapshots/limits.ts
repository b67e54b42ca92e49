/** Time limits and defaults of the `snapshot` commands. */

/** Timeout of a call that reads or writes a repository, without `--timeout`. */
export const repositoryCallMs = 60_000;
export const clusterRemovalMs = 1_800_000;
/** Time for which the leader holds a request for progress. */
export const pollWaitMs = 1_000;
export const pollPauseMs = 100;
/** A command stops waiting for its operation if no master has responded for this time. */
export const pollSilenceMsMax = 60_000;
/** Time without progress after which a command suggests a check. */
export const stallHintMs = 30_000;
export const ageMsMax: number = 3_650 * 86_400_000;
export const namedIndicesCountMax = 3;

export const repositoryDefault = "backups";
export const keepDefault = "14d";
/** A new policy keeps this many snapshots of any age, in case later ones fail for a long time. */
export const keptSnapshotsCountMin = 3;
