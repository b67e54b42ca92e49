/** Sorts the levels of most loggers into three groups. The numbers are those of syslog and pino. */
import { capitalized } from "../../../common/base/text.js";

export const levels = ["error", "warning", "other"] as const;
export type Level = (typeof levels)[number];

const words: Readonly<Record<Exclude<Level, "other">, readonly string[]>> = {
  error: "e err error f fatal crit critical alert emerg emergency severe panic 0 1 2 3 50 60".split(
    " ",
  ),
  warning: "w warn warning 4 40".split(" "),
};

export function levelOf(text: string): Level {
  const word = text.toLowerCase();
  if (words.error.includes(word)) return "error";
  return words.warning.includes(word) ? "warning" : "other";
}

/** Works for any type of field, but is slower than counting the values of one keyword. */
export function levelQueryOf(level: keyof typeof words, fields: readonly string[]): object {
  const spellings = words[level].flatMap((word) => [word, word.toUpperCase(), capitalized(word)]);
  const query = [...new Set(spellings)].join(" OR ");
  return { query_string: { query, fields, lenient: true } };
}
