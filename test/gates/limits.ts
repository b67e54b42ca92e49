/** Limits of the gate "counts". Lower them when the numbers fall, and never raise them. */

/** Share of the sentences in src/, docs/ and the pages at the root that have an unclear form. */
export const unclearPercentMax = 1.5;
