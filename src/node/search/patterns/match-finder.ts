/**
 * Finds all matches in a text in linear time, with two passes.
 *
 * A backward pass notes for each offset the states from which a match can still end. The forward
 * pass enters only these states. So it never backtracks, and never reads beyond a match.
 */
import { classOf, firstState } from "./automaton.js";
import { tooComplex } from "./expressions.js";
import { automatonStatesMax, automatonStepsMax } from "./limits.js";
import { finderEntriesMax, tokenizerStepsMax } from "./limits.js";
import { regexpAutomatonOf } from "./regexp.js";

/** Reports matches from left to right. They can be empty. The text must be well-formed. */
export type MatchFinder = (text: string, onMatch: (start: number, end: number) => void) => void;

/** A choice that ends the match before the next character. */
export const matchEnd = -1;
const noChoice = -2;

export interface Machine {
  /** The first code point of each class of characters, in rising order. */
  readonly boundaries: readonly number[];
  readonly firstState: number;
  /** By state: true if a match can end there. */
  readonly areFinal: readonly boolean[];
  /** Work for calling `choicesOf` with all states and one class. At least the number of states. */
  readonly stepsPerClass: number;
  /** Returns the next states and `matchEnd`, the preferred one first. */
  readonly choicesOf: (state: number, classNumber: number) => readonly number[];
}

/** An outlook is the set of states from which a match can end in the rest of the text. */
interface Tables {
  /** The outlook before a character, at `outlook after it * number of classes + class`. */
  readonly outlooks: Uint16Array;
  /** The best choice, at `index in outlooks * number of states + state`. */
  readonly choices: Int16Array;
}

/**
 * Finds the longest matches of a pattern in the syntax of Lucene.
 * @throws RequestError if the pattern is invalid or too complex
 */
export function regexpFinderOf(source: string): MatchFinder {
  const budget = { stepsCount: automatonStepsMax - tokenizerStepsMax };
  const { boundaries, transitions, areFinal } = regexpAutomatonOf(source, { budget });
  return finderOf({
    boundaries,
    firstState,
    areFinal,
    stepsPerClass: areFinal.length,
    choicesOf(state, classNumber) {
      const next = transitions[state * boundaries.length + classNumber] ?? 0;
      return areFinal[state] === true ? [next, matchEnd] : [next];
    },
  });
}

/** @throws RequestError if the tables would be too large */
export function finderOf(machine: Machine): MatchFinder {
  const { boundaries, areFinal } = machine;
  const { outlooks, choices } = tablesOf(machine);
  const asciiClasses = new Uint8Array(128).map((_, code) => classOf(boundaries, code));
  const indexOf = (outlook: number | undefined, code: number): number =>
    (outlook ?? 0) * boundaries.length + (asciiClasses[code] ?? classOf(boundaries, code));
  const outlooksIn = (text: string): Uint16Array => {
    const byOffset = new Uint16Array(text.length + 1);
    for (let end = text.length; end > 0;) {
      const start = end - ((text.codePointAt(end - 2) ?? 0) > 0xffff ? 2 : 1);
      byOffset[start] = outlooks[indexOf(byOffset[end], text.codePointAt(start) ?? 0)] ?? 0;
      end = start;
    }
    return byOffset;
  };
  /** Returns -1 if no match begins at `start`. */
  const endOf = (text: string, byOffset: Uint16Array, start: number): number => {
    for (let at = start, state = machine.firstState; at < text.length;) {
      const code = text.codePointAt(at) ?? 0;
      const next = at + (code > 0xffff ? 2 : 1);
      state = choices[indexOf(byOffset[next], code) * areFinal.length + state] ?? noChoice;
      if (state < 0) return state === matchEnd ? at : -1;
      at = next;
    }
    return text.length;
  };
  return (text, onMatch) => {
    const byOffset = outlooksIn(text);
    for (let start = 0; start < text.length;) {
      const end = endOf(text, byOffset, start);
      if (end >= 0) onMatch(start, end);
      start = Math.max(end, start + ((text.codePointAt(start) ?? 0) > 0xffff ? 2 : 1));
    }
  };
}

function tablesOf({ boundaries, areFinal, stepsPerClass, choicesOf }: Machine): Tables {
  const countMax = Math.min(
    automatonStatesMax,
    finderEntriesMax / stepsPerClass / boundaries.length,
  );
  if (countMax < 1) throw tooComplex();
  const byClass = boundaries.map((_, at) => areFinal.map((_isFinal, one) => choicesOf(one, at)));
  // An outlook has one digit for each state. The first outlook is that at the end of the text.
  const numbers = new Map([[areFinal.map(Number).join(""), 0]]);
  const outlooks: number[] = [];
  const choices: number[] = [];
  for (const after of numbers.keys()) {
    const isOpen = (choice: number): boolean => choice === matchEnd || after[choice] === "1";
    for (const byState of byClass) {
      const best = byState.map((some) => some.find(isOpen) ?? noChoice);
      const before = best.map((choice) => (choice === noChoice ? "0" : "1")).join("");
      if (!numbers.has(before)) numbers.set(before, numbers.size);
      if (numbers.size > countMax) throw tooComplex();
      outlooks.push(numbers.get(before) ?? 0);
      for (const choice of best) choices.push(choice);
    }
  }
  return { outlooks: Uint16Array.from(outlooks), choices: Int16Array.from(choices) };
}
