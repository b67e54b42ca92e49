/** Limits of the threads of the engine. */

/** Time after which the calls that wait behind a search move to another thread. */
export const slowCallMs = 20;
