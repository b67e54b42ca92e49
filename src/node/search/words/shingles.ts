/** The filter `shingle`, which joins neighbouring words. */
import { wellFormed } from "./code-points.js";
import type { Filter, OnWord, Pass } from "./components.js";
import type { Definition } from "./definition.js";
import { shingleWordsMax } from "./limits.js";
import { OutputLimit } from "./output-limit.js";

interface ShingleOptions {
  readonly min: number;
  readonly max: number;
  readonly keepsWords: boolean;
  /** True if a text that is too short for a shingle keeps its words. */
  readonly keepsShortTexts: boolean;
  readonly separator: string;
  readonly filler: string;
}

interface Slot {
  /** Undefined at the position of a removed word. */
  readonly word: string | undefined;
  readonly start: number;
  readonly end: number;
  readonly isKeyword: boolean;
}

export function shingleFilter(definition: Definition): Filter {
  const min = definition.integer("min_shingle_size", 2, 2, shingleWordsMax);
  const options: ShingleOptions = {
    min,
    max: definition.integer("max_shingle_size", 2, min, shingleWordsMax),
    keepsWords: definition.flag("output_unigrams", true),
    keepsShortTexts: definition.flag("output_unigrams_if_no_shingles"),
    separator: wellFormed(definition.text("token_separator") ?? " "),
    filler: wellFormed(definition.text("filler_token") ?? "_"),
  };
  return {
    id: `shingle ${JSON.stringify(Object.values(options))}`,
    resizes: "up",
    before(next, pass) {
      const window = new ShingleWindow(options, next, pass);
      pass.endings.unshift((positionsCount) => window.end(positionsCount));
      return (word, position, start, end) => {
        window.add({ word, start, end, isKeyword: pass.isKeyword }, position);
      };
    },
  };
}

/** As in OpenSearch, words that share a position count as neighbours. */
class ShingleWindow {
  readonly #options: ShingleOptions;
  readonly #next: OnWord;
  readonly #pass: Pass;
  readonly #limit = new OutputLimit();
  readonly #slots: Slot[] = [];
  #nextInputPosition = 0;
  #position = 0;

  constructor(options: ShingleOptions, next: OnWord, pass: Pass) {
    this.#options = options;
    this.#next = next;
    this.#pass = pass;
  }

  add(slot: Slot, position: number): void {
    if (this.#limit.isExceeded) return;
    this.#fill(position - this.#nextInputPosition, slot);
    this.#nextInputPosition = position + 1;
    this.#push(slot);
  }

  /** Returns the number of positions used. */
  end(positionsCount: number): number {
    const { min, keepsWords, keepsShortTexts } = this.#options;
    const gap = Math.max(0, positionsCount - this.#nextInputPosition);
    this.#fill(gap, { start: this.#pass.textLength, isKeyword: false });
    const isShort = this.#position === 0 && this.#slots.length < min;
    // As in OpenSearch, the output ends at the first slot that gives nothing.
    for (let hasOutput = true; hasOutput;) {
      hasOutput = this.#shift(keepsWords || (keepsShortTexts && isShort));
    }
    return this.#position + gap;
  }

  #fill(gap: number, { start, isKeyword }: Pick<Slot, "start" | "isKeyword">): void {
    for (let count = Math.min(gap, this.#options.max - 1); count > 0; count--) {
      this.#push({ word: undefined, start, end: start, isKeyword });
    }
  }

  #push(slot: Slot): void {
    if (this.#slots.push(slot) === this.#options.max) this.#shift(this.#options.keepsWords);
  }

  /** Reports everything that begins at the first slot, and removes it. Returns false if nothing does. */
  #shift(keepsWord: boolean): boolean {
    const { min, separator, filler } = this.#options;
    const [first] = this.#slots;
    if (first === undefined) return false;
    const wasKeyword = this.#pass.isKeyword;
    let [text, hasWord, hasOutput] = ["", false, false];
    for (const [at, { word, end }] of this.#slots.entries()) {
      text += (at === 0 ? "" : separator) + (word ?? filler);
      hasWord ||= word !== undefined;
      if (!hasWord || (at === 0 ? !keepsWord : at + 1 < min)) continue;
      if (!this.#limit.admits(text.length)) break;
      this.#pass.isKeyword = first.isKeyword;
      this.#next(text, this.#position, first.start, end);
      hasOutput = true;
    }
    this.#pass.isKeyword = wasKeyword;
    this.#slots.shift();
    if (hasOutput) this.#position++;
    return hasOutput;
  }
}
