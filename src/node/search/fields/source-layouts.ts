/**
 * Reads sources that differ from an earlier one only in their values, without creating objects.
 * The layout of a source is the text around its strings, numbers, booleans and nulls. Layouts with
 * the same start share their steps.
 *
 * Invariant: a source that matches is valid JSON, with the keys and the nesting of a learned one.
 */
import { exactNumberOf } from "../../../common/base/exact-number.js";
import type { Scalar } from "./scalars.js";

interface Step<Leaf> {
  /** The text before the value. Without a leaf, it is the end of the source. */
  readonly text: string;
  readonly leaf: Leaf | undefined;
  readonly next: Step<Leaf>[];
}

/** Longer sources gain little, and need too much of the stack in the patterns below. */
const sourceLengthMax = 2 ** 14;
/** Limits the time that sources with keys that never repeat can waste. */
const branchesCountMax = 16;
const stringPattern = String.raw`"[^"\\\0-\x1f]*(?:\\(?:["\\/bfnrt]|u[\da-fA-F]{4})[^"\\\0-\x1f]*)*"`;
const wordPattern = String.raw`-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?|true|false|null`;
const stringAt = new RegExp(stringPattern, "y");
const wordAt = new RegExp(wordPattern, "y");
const keysAndValues = new RegExp(String.raw`${stringPattern}(\s*:)?|${wordPattern}`, "g");
const specialCharacter = /[\\\0-\x1f]/;
const words = new Map([
  ["true", true],
  ["false", false],
  ["null", null],
]);
const quote = 0x22;
const zero = 0x30;

export class SourceLayouts<Leaf> {
  /** After a match, these two lists begin with the leaves and values of the source. */
  readonly leaves: Leaf[] = [];
  readonly values: (Scalar | null)[] = [];
  readonly #first: Step<Leaf>[] = [];
  #freeStepsCount: number;

  constructor(stepsCountMax: number) {
    this.#freeStepsCount = stepsCountMax;
  }

  /** False if {@link learn} would ignore this source. */
  mayLearn(source: string): boolean {
    return this.#freeStepsCount > 0 && source.length <= sourceLengthMax;
  }

  /**
   * @param source Valid JSON.
   * @param leaves One for each value, in the order of the text. Undefined counts as a failure.
   */
  learn(source: string, leaves: readonly Leaf[] | undefined): void {
    const values = [...source.matchAll(keysAndValues)].filter(([, colon]) => colon === undefined);
    if (values.length !== leaves?.length) {
      this.#freeStepsCount -= 1 + values.length;
      return;
    }
    let [steps, start] = [this.#first, 0];
    for (let at = 0; at <= values.length; at++) {
      const [value, leaf] = [values[at], leaves[at]];
      const text = source.slice(start, value?.index);
      let step = steps.find((one) => one.text === text);
      this.#freeStepsCount -= step === undefined ? 1 : 1 / 4;
      if (step === undefined && steps.length >= branchesCountMax) return;
      if (step === undefined) steps.push((step = { text, leaf, next: [] }));
      [steps, start] = [step.next, start + text.length + (value?.[0].length ?? 0)];
    }
  }

  /** Returns the number of values, or -1 if the source has an unknown layout or is invalid. */
  match(source: string): number {
    if (source.length > sourceLengthMax) return -1;
    const isPlain = !specialCharacter.test(source);
    let steps = this.#first;
    for (let count = 0, at = 0; ; count++) {
      let end = -1;
      for (const { text, leaf, next } of steps) {
        if (!source.startsWith(text, at)) continue;
        const start = at + text.length;
        if (leaf === undefined) return start === source.length ? count : -1;
        end = this.#readValue(source, start, count, isPlain);
        if (end < 0) continue;
        this.leaves[count] = leaf;
        steps = next;
        break;
      }
      if (end < 0) return -1;
      at = end;
    }
  }

  /** Returns the end of the value, or -1 if none begins here. */
  #readValue(source: string, start: number, count: number, isPlain: boolean): number {
    if (source.charCodeAt(start) !== quote) return this.#readWord(source, start, count);
    if (isPlain) {
      const last = source.indexOf('"', start + 1);
      this.values[count] = source.slice(start + 1, last);
      return last < 0 ? -1 : last + 1;
    }
    stringAt.lastIndex = start;
    if (!stringAt.test(source)) return -1;
    const inner = source.slice(start + 1, stringAt.lastIndex - 1);
    this.values[count] = inner.includes("\\") ? (JSON.parse(`"${inner}"`) as string) : inner;
    return stringAt.lastIndex;
  }

  #readWord(source: string, start: number, count: number): number {
    wordAt.lastIndex = start;
    if (!wordAt.test(source)) return -1;
    const end = wordAt.lastIndex;
    const small = smallIntegerIn(source, start, end);
    if (small >= 0) this.values[count] = small;
    else {
      const text = source.slice(start, end);
      const word = words.get(text);
      this.values[count] = word === undefined ? exactNumberOf(text) : word;
    }
    return end;
  }
}

/** Returns -1 unless the text has only a few digits. */
function smallIntegerIn(source: string, start: number, end: number): number {
  if (end - start > 15) return -1;
  let number = 0;
  for (let at = start; at < end; at++) {
    const digit = source.charCodeAt(at) - zero;
    if (digit < 0 || digit > 9) return -1;
    number = 10 * number + digit;
  }
  return number;
}
