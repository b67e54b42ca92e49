/**
 * Results of the date parsers of OpenSearch 2.19, with the option of its start script
 * `-Djava.locale.providers=SPI,COMPAT`. A result that starts with `!` is a rejection.
 *
 * - date-formats.tsv: a format as a JSON string, and the result of `DateFormatter.forPattern`.
 * - date-math.tsv: the current time, a name, and the result of `DateMathExpressionResolver`.
 */
import { readFileSync } from "node:fs";

export function recordedDates(topic: "date-formats" | "date-math"): readonly string[][] {
  const text = readFileSync(new URL(`recorded/${topic}.tsv`, import.meta.url), "utf8");
  return text
    .split("\n")
    .filter((line) => line !== "")
    .map((line) => line.split("\t"));
}
