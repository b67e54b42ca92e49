/** Limits of the threads of the engine. */

/** Time after which the calls that wait behind a search move to another thread. */
export const slowCallMs = 20;
/** While each thread runs such a call, the searches of other copies use the reserved thread. */
export const longCallMs = 50;
/** Time after which a search in the reserved thread yields to that of a less busy copy. */
export const reservedCallMsMax = 120;
/** A copy stays in the reserved thread for this time after the last long call in the others. */
export const reservedStayMs = 10_000;
/** The time that a copy has spent in the threads counts half after this time. */
export const usageHalfLifeMs = 2000;
/** On busy processors, rebuilds and checks yield to the other threads. */
export const backgroundNiceness = 7;
