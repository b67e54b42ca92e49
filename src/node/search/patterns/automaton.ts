/**
 * Builds a deterministic automaton, which reads each character of a text at most once.
 *
 * So the time of a match grows only with the length of the word. A limit on the size of the
 * automaton bounds the time and memory for building it.
 */
import { invalidValue } from "../request-error.js";
import { type Expression, Expressions, type PatternBudget, tooComplex } from "./expressions.js";
import { automatonStatesMax, patternLengthMax } from "./limits.js";
import { letterBitOf } from "./letters.js";

const analysedTransitionsCountMax = 4096;

type AsciiTest = (bytes: Uint8Array, sharedLength: number, length: number) => boolean | undefined;

export interface TextPattern {
  /** Each matching text begins with it. */
  readonly start: string;
  /** True if the whole text matches. */
  readonly matches: (text: string) => boolean;
  /** Each match has these letters, as bits of `letterBitOf`. */
  readonly letters?: number | undefined;
  /**
   * Returns the same test for the bytes of sorted keys. It continues after the start that a key
   * shares with the one before it, and returns undefined at a byte that is not ASCII.
   */
  readonly asciiTest?: (() => AsciiTest) | undefined;
}

export interface PatternOptions {
  readonly ignoresCase?: boolean | undefined;
  readonly budget?: PatternBudget;
}

export interface Automaton {
  /** The first code point of each class of characters, in rising order. */
  readonly boundaries: readonly number[];
  /** The next state, at `state * boundaries.length + class`. */
  readonly transitions: Uint16Array;
  readonly areFinal: readonly boolean[];
}

/** No character leads out of the first two states. */
const [failedState, matchedState] = [0, 1];
export const firstState = 2;

/** @throws RequestError if the pattern is too long or too complex */
export function compiled(
  source: string,
  options: PatternOptions,
  parse: (expressions: Expressions) => Expression,
): TextPattern {
  const automaton = parsedAutomaton(source, options, parse);
  return {
    start: startOf(automaton),
    letters: requiredLettersOf(automaton),
    ...matchersOf(automaton),
  };
}

/** @throws RequestError if the pattern is too long or too complex */
export function parsedAutomaton(
  source: string,
  { budget = { stepsCount: 0 }, ignoresCase = false }: PatternOptions,
  parse: (expressions: Expressions) => Expression,
): Automaton {
  if (source.length > patternLengthMax) {
    throw invalidValue(`a pattern has more than ${patternLengthMax} characters; shorten it`);
  }
  // Some patterns take long to read, but build almost nothing.
  budget.stepsCount += source.length;
  const expressions = new Expressions(budget, ignoresCase);
  return automatonOf(parse(expressions), expressions);
}

function automatonOf(root: Expression, expressions: Expressions): Automaton {
  const boundaries = [...expressions.boundaries].sort((one, other) => one - other);
  const states = [expressions.nothing, expressions.anyText, root];
  const numbers = new Map(states.map((state) => [state, states.indexOf(state)]));
  const transitions: number[] = [];
  for (const state of states) {
    for (const codePoint of boundaries) {
      const next = expressions.derivative(state, codePoint);
      if (!numbers.has(next)) numbers.set(next, states.push(next) - 1);
      transitions.push(numbers.get(next) ?? failedState);
    }
    if (states.length > automatonStatesMax) throw tooComplex();
  }
  const areFinal = states.map(({ matchesEmpty }) => matchesEmpty);
  return { boundaries, transitions: Uint16Array.from(transitions), areFinal };
}

/** A letter is required if no final state can be reached without it. */
function requiredLettersOf(automaton: Automaton): number {
  const { boundaries, transitions } = automaton;
  if (transitions.length > analysedTransitionsCountMax) return 0;
  const bits = Array.from(boundaries, (first, at) =>
    boundaries[at + 1] === first + 1 && first < 128 ? letterBitOf(first) : 0,
  );
  const isRequired = (bit: number): boolean => !endsWithout(automaton, (at) => bits[at] === bit);
  return [...new Set(bits)].reduce(
    (all, bit) => (bit !== 0 && isRequired(bit) ? all | bit : all),
    0,
  );
}

function endsWithout(
  { boundaries, transitions, areFinal }: Automaton,
  isOmitted: (classNumber: number) => boolean,
): boolean {
  const reached = new Set([firstState]);
  for (const state of reached) {
    if (areFinal[state] === true) return true;
    for (let at = 0; at < boundaries.length && state !== failedState; at++)
      if (!isOmitted(at)) reached.add(transitions[state * boundaries.length + at] ?? failedState);
  }
  return false;
}

function matchersOf({ boundaries, transitions, areFinal }: Automaton): Omit<TextPattern, "start"> {
  const asciiClasses = new Uint8Array(128).map((_, codePoint) => classOf(boundaries, codePoint));
  const asciiTest = (): AsciiTest => {
    // The state after each number of bytes, up to the one at which the last test has stopped.
    const states = [firstState];
    const classesCount = boundaries.length;
    let testedLength = 0;
    return (bytes, sharedLength, length) => {
      let at = Math.min(sharedLength, testedLength);
      let state = states[at] ?? failedState;
      while (at < length && state > matchedState && (bytes[at] ?? 0) < 128) {
        state =
          transitions[state * classesCount + (asciiClasses[bytes[at] ?? 0] ?? 0)] ?? failedState;
        states[++at] = state;
      }
      testedLength = at;
      return at < length && state > matchedState ? undefined : areFinal[state] === true;
    };
  };
  const matches = (text: string): boolean => {
    let state = firstState;
    for (let at = 0; at < text.length && state > matchedState; at++) {
      const codePoint = text.codePointAt(at) ?? 0;
      if (codePoint > 0xffff) at++;
      const offset = asciiClasses[codePoint] ?? classOf(boundaries, codePoint);
      state = transitions[state * boundaries.length + offset] ?? failedState;
    }
    return areFinal[state] === true;
  };
  return { matches, asciiTest };
}

/** Returns the index of the last boundary that is not above the code point. */
export function classOf(boundaries: readonly number[], codePoint: number): number {
  let [low, high] = [0, boundaries.length];
  while (high - low > 1) {
    const middle = (low + high) >> 1;
    if ((boundaries[middle] ?? 0) <= codePoint) low = middle;
    else high = middle;
  }
  return low;
}

/** Follows the states that accept exactly one character. They can form a cycle. */
function startOf({ boundaries, transitions, areFinal }: Automaton): string {
  const isAlive = (state: number): boolean => state !== failedState;
  let start = "";
  for (let state = firstState; areFinal[state] === false && start.length < areFinal.length;) {
    const row = transitions.subarray(state * boundaries.length, (state + 1) * boundaries.length);
    const at = row.findIndex(isAlive);
    const codePoint = boundaries[at] ?? NaN;
    if (at !== row.findLastIndex(isAlive) || boundaries[at + 1] !== codePoint + 1) break;
    start += String.fromCodePoint(codePoint);
    state = row[at] ?? failedState;
  }
  return start;
}
