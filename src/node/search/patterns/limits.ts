/** Limits of patterns. */

export const automatonStatesMax = 10_000;
/** Maximum work for building all automata of one query. It also limits their memory. */
export const automatonStepsMax = 1_000_000;
export const patternLengthMax = 32_766;
/** Maximum nesting of groups in a regular expression. */
export const groupLevelsMax = 100;
/** Maximum depth of the recursion through an expression. */
export const expressionLevelsMax = 1000;

/** Maximum work for the automaton of a tokenizer. An index can have several of them. */
export const tokenizerStepsMax = 250_000;
/** Maximum number of entries in the table with which a tokenizer finds matches. */
export const finderEntriesMax = 1_000_000;
export const javaPatternLengthMax = 2_000;
/** Maximum size of a Java pattern after its counted repetitions are written out. */
export const javaPartsMax = 1_000;
