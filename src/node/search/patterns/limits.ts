/** Limits of patterns. */

export const automatonStatesMax = 10_000;
/** Maximum work for building all automata of one query. It also limits their memory. */
export const automatonStepsMax = 1_000_000;
export const patternLengthMax = 32_766;
/** Maximum nesting of groups in a regular expression. */
export const groupLevelsMax = 100;
/** Maximum depth of the recursion through an expression. */
export const expressionLevelsMax = 1000;
