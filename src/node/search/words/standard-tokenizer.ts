/** Finds the longest word at each position, like the `standard` tokenizer of OpenSearch. */
import { Addresses } from "./addresses.js";
import { unitsOf } from "./code-points.js";
import type { OnWord, Tokenizer } from "./components.js";
import { addressLengthMax } from "./limits.js";
import { type WordAutomaton, wordAutomaton } from "./word-automaton.js";

/** Failed attempts up to this length are fast enough to be repeated at the next character. */
const shortAttemptLength = 4;

/** @param lengthMax Maximum number of UTF-16 units in a word. The rest begins a new word. */
export function standardTokenizer(lengthMax: number): Tokenizer {
  const automaton = wordAutomaton();
  return {
    id: `standard ${lengthMax}`,
    split: (text, onWord) => split(automaton, lengthMax, text, onWord),
  };
}

/** The tokenizer `uax_url_email`. A URL or an email address wins if it is longer than the word. */
export function addressTokenizer(lengthMax: number): Tokenizer {
  const automaton = wordAutomaton();
  return {
    id: `uax_url_email ${lengthMax}`,
    split: (text, onWord) => splitWithAddresses(automaton, lengthMax, text, onWord),
  };
}

/** Separate from `split`, whose speed matters for almost every index. */
function splitWithAddresses(
  automaton: WordAutomaton,
  lengthMax: number,
  text: string,
  onWord: OnWord,
): number {
  const addresses = new Addresses(text, Math.min(lengthMax, addressLengthMax));
  const failsUntil = new Map<number, number>();
  let position = 0;
  for (let start = 0; start < text.length;) {
    const code = codePointAt(text, start);
    const first = automaton.transitions[automaton.start + (automaton.classes[code] ?? 0)] ?? 0;
    let end = start;
    if (first !== 0 && start >= (failsUntil.get(first) ?? 0)) {
      end = longestEnd(automaton, text, start, Math.min(text.length, start + lengthMax));
      if (end === start) failsUntil.set(first, nextAttempt(automaton, text, start, lengthMax));
    }
    end = addresses.wordEnd(start, end);
    if (end > start) onWord(text.slice(start, end), position++, start, end);
    start = Math.max(end, start + unitsOf(code));
  }
  return position;
}

function split(automaton: WordAutomaton, lengthMax: number, text: string, onWord: OnWord): number {
  const { classes, transitions } = automaton;
  // By first state, the offset before which no word begins. It keeps the time linear for `___...`.
  let failsUntil: Map<number, number> | undefined;
  let position = 0;
  for (let start = 0; start < text.length;) {
    const code = codePointAt(text, start);
    const first = transitions[automaton.start + (classes[code] ?? 0)] ?? 0;
    if (first !== 0 && start >= (failsUntil?.get(first) ?? 0)) {
      const end = longestEnd(automaton, text, start, Math.min(text.length, start + lengthMax));
      if (end > start) {
        onWord(text.slice(start, end), position++, start, end);
        start = end;
        continue;
      }
      const until = nextAttempt(automaton, text, start, lengthMax);
      if (until > start + shortAttemptLength) (failsUntil ??= new Map()).set(first, until);
    }
    start += unitsOf(code);
  }
  return position;
}

/** Faster than the method of strings for characters that are not surrogates. */
function codePointAt(text: string, at: number): number {
  const unit = text.charCodeAt(at);
  return unit < 0xd800 ? unit : (text.codePointAt(at) ?? 0);
}

/** Returns `start` if no word begins there. */
function longestEnd(automaton: WordAutomaton, text: string, start: number, limit: number): number {
  const { classes, transitions, firstFinal } = automaton;
  let end = start;
  for (let at = start, state = automaton.start; at < limit && state !== 0;) {
    const code = codePointAt(text, at);
    state = transitions[state + (classes[code] ?? 0)] ?? 0;
    at += unitsOf(code);
    if (state >= firstFinal && at <= limit) end = at;
  }
  return end;
}

/** After a failure at `start`, returns the first offset where such a character can begin a word. */
function nextAttempt(
  automaton: WordAutomaton,
  text: string,
  start: number,
  lengthMax: number,
): number {
  const { classes, transitions, firstFinal } = automaton;
  for (let at = start, state = automaton.start; at < text.length;) {
    const code = codePointAt(text, at);
    state = transitions[state + (classes[code] ?? 0)] ?? 0;
    if (state === 0) return at;
    at += unitsOf(code);
    if (state >= firstFinal) return at - lengthMax;
  }
  return text.length;
}
