/** Filters that repeat words, or remove repeated ones. */
import type { Filter } from "./components.js";
import { gramsPerTextMax } from "./limits.js";
import { OutputLimit } from "./output-limit.js";

/** Passes on each word twice. Stemmers skip the first copy. */
export const keywordRepeatFilter: Filter = {
  id: "keyword_repeat",
  resizes: "up",
  before(next, pass) {
    const limit = new OutputLimit();
    return (word, position, start, end) => {
      const wasKeyword = pass.isKeyword;
      pass.isKeyword = true;
      if (limit.admits(word.length)) next(word, position, start, end);
      pass.isKeyword = false;
      if (limit.admits(word.length)) next(word, position, start, end);
      pass.isKeyword = wasKeyword;
    };
  },
};

/** As in OpenSearch, a removed word leaves no gap. */
export function uniqueFilter(isPerPosition: boolean): Filter {
  return {
    id: `unique ${isPerPosition}`,
    resizes: "down",
    before(next, pass) {
      let seen = new Set<string>();
      let [lastPosition, removedCount] = [-1, 0];
      pass.endings.unshift((positionsCount) => positionsCount - removedCount);
      return (word, position, start, end) => {
        const step = position - lastPosition;
        lastPosition = position;
        if (isPerPosition && step > 0) seen = new Set();
        if (seen.has(word)) {
          removedCount += step;
          return;
        }
        // The memory must stay bounded, so repeats of later words remain.
        if (seen.size < gramsPerTextMax) seen.add(word);
        next(word, position - removedCount, start, end);
      };
    },
  };
}
