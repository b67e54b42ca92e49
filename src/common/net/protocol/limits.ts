/** Limits with which data nodes and quidditch-admin detect a silent master. */

/** Bounds of the time for a response to a probe. A call waits half of it before the first probe. */
export const patienceMsMin = 200;
export const patienceMsMax = 1000;
/** That time is counted in steps, so that a stall of the client counts as only one step. */
export const patienceStepMs = 50;
/** Time for which a slow response to a probe raises the patience. */
export const slowProbeKeptMs = 60_000;
/** During a long call, the pause between two probes doubles up to this value. */
export const probeGapMsMax = 500;
export const probeDeadlineMs = 2000;
