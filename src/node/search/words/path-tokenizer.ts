/** The tokenizer `path_hierarchy`, which gives the beginnings or the ends of a path. */
import { wellFormed } from "./code-points.js";
import type { Tokenizer } from "./components.js";
import type { Definition } from "./definition.js";
import { OutputLimit } from "./output-limit.js";

type Spans = Iterable<readonly [start: number, end: number]>;

export function pathTokenizer(definition: Definition): Tokenizer {
  const delimiter = characterOf(definition, "delimiter", "/");
  const replacement = characterOf(definition, "replacement", delimiter);
  const skip = definition.integer("skip", 0, 0);
  const isReversed = definition.flag("reverse");
  // This option does not affect the words.
  definition.text("buffer_size");
  return {
    id: `path_hierarchy ${JSON.stringify([delimiter, replacement, skip, isReversed])}`,
    resizes: "up",
    dependsOnCase: true,
    split(given, onWord) {
      const text = wellFormed(given);
      const output =
        replacement === delimiter ? text : text.replaceAll(delimiter, () => replacement);
      const limit = new OutputLimit();
      let positionsCount = 0;
      for (const [start, end] of (isReversed ? ends : beginnings)(text, delimiter, skip)) {
        if (!limit.admits(end - start)) break;
        onWord(output.slice(start, end), 0, start, end);
        positionsCount = 1;
      }
      return positionsCount;
    },
  };
}

function characterOf(definition: Definition, name: string, fallback: string): string {
  const value = definition.text(name) ?? fallback;
  if (value.length === 1 && wellFormed(value) === value) return value;
  throw definition.unsupportedValue(name, value);
}

/** Each part of the path begins with its delimiter. */
function* beginnings(text: string, delimiter: string, skip: number): Spans {
  const endOfPart = (start: number): number => {
    const at = text.indexOf(delimiter, start + 1);
    return at < 0 ? text.length : at;
  };
  let start = 0;
  for (let count = 0; count < skip && start < text.length; count++) start = endOfPart(start);
  for (let end = start; end < text.length;) {
    end = endOfPart(end);
    yield [start, end];
  }
}

/** Each part of the path ends with its delimiter. */
function* ends(text: string, delimiter: string, skip: number): Spans {
  let end = text.length;
  for (let count = 0; count < skip && end > 0; count++) {
    end = end < 2 ? 0 : text.lastIndexOf(delimiter, end - 2) + 1;
  }
  for (let start = 0; start < end; start = text.indexOf(delimiter, start) + 1 || end) {
    yield [start, end];
  }
}
