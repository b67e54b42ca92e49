/**
 * Compares the date parser with that of OpenSearch 2.19, and records the first results of each
 * group. It needs Java, and the folder with the jars of OpenSearch.
 *
 *     npx node --import ./test/support/ts-imports.mjs test/compatibility/opensearch/dates/record.ts LIB
 */
import { execFileSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { dateCases, nowMs, recordedCount, recordingUrl, resultOf } from "./cases.js";
import { knownDifference } from "./differences.js";

const [jars] = process.argv.slice(2);
if (jars === undefined) throw new Error("usage: record.ts LIB");

const count = 500;
const groups = dateCases(count);
const cases = groups.flat();
const input = cases.map((one) => `${one.format}\t${one.text}\t${one.rounding}\t${one.zone}\n`);
const program = join(import.meta.dirname, "ResolveDates.java");
// The start script of OpenSearch sets the same providers.
const options = ["-Djava.locale.providers=SPI,COMPAT", "-XX:TieredStopAtLevel=1"];
const output = execFileSync("java", [...options, "-cp", `${jars}/*`, program, String(nowMs)], {
  input: input.join(""),
  encoding: "utf8",
  maxBuffer: Infinity,
});
const results = output.match(/(?<=^=).*/gm) ?? [];
const lines = groups.map((_, at) =>
  results.slice(at * count, at * count + recordedCount).join(" "),
);
writeFileSync(recordingUrl, `${lines.join("\n")}\n`);

const totals = new Map<string, number>();
for (const [at, one] of cases.entries()) {
  const [actual, expected = ""] = [resultOf(one), results[at]];
  const agreement = actual === "!" ? "both reject" : "same time";
  const outcome = actual === expected ? agreement : knownDifference(one, actual, expected);
  if (outcome !== undefined) totals.set(outcome, (totals.get(outcome) ?? 0) + 1);
  else {
    process.stdout.write(`${JSON.stringify({ ...one, actual, expected })}\n`);
    process.exitCode = 1;
  }
}
for (const [outcome, total] of totals) process.stdout.write(`${total}\t${outcome}\n`);
