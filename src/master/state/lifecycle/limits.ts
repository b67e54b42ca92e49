/** Limits of the decisions about lifecycle steps. The state machine does not use them. */

/** A deletion that is later than this by the ages in its policy must be announced. */
export const deletionLatenessMsMax: number = 10 * 60_000;

/** Storing or attaching a policy gives a warning if it deletes an index within this time. */
export const deletionWarningMs: number = 24 * 3_600_000;
