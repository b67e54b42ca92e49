/**
 * The gate "counts" fails if the share of unclear sentences exceeds the limit in limits.ts. With
 * files or folders as arguments, it lists their unclear sentences instead.
 */
import { readFileSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";

import { unclearPercentMax } from "./limits.js";
import { sentencesOf } from "./plain-words.js";

const generated = "src/generated";
/** Unclear sentences that a failure lists. */
const examplesCount = 30;

function filesBelow(path: string): string[] {
  if (!statSync(path).isDirectory()) return [path];
  const paths = readdirSync(path).map((name) => join(path, name));
  return paths.filter((one) => one !== generated).flatMap(filesBelow);
}

interface Unclear {
  readonly rows: readonly string[];
  readonly percent: number;
  readonly summary: string;
}

function unclearIn(paths: readonly string[]): Unclear {
  const texts = paths.flatMap(filesBelow).filter((path) => /\.(md|tsx?|[cm]js)$/.test(path));
  const sentences = texts.flatMap((path) =>
    sentencesOf(path, readFileSync(path, "utf8")).map((one) => ({ ...one, path })),
  );
  const unclear = sentences.filter(({ advice }) => advice !== undefined);
  const percent = (100 * unclear.length) / Math.max(1, sentences.length);
  return {
    rows: unclear.map(
      ({ path, line, text, advice = "" }) =>
        `${path}:${String(line)}: ${text.slice(0, 160)} (${advice})`,
    ),
    percent,
    summary: `${String(unclear.length)} of ${String(sentences.length)} sentences are unclear: ${percent.toFixed(2)} %`,
  };
}

function judge(): readonly string[] {
  const pages = readdirSync(".").filter((name) => name.endsWith(".md"));
  const { rows, percent, summary } = unclearIn(["src", "docs", ...pages]);
  console.log(summary);
  if (percent <= unclearPercentMax) return [];
  const step = Math.ceil(rows.length / examplesCount);
  return [
    `at most ${String(unclearPercentMax)} % may be unclear; examples:`,
    ...rows.filter((_, at) => at % step === 0),
  ];
}

const named = globalThis.process.argv.slice(2);
if (named.length > 0) {
  const { rows, summary } = unclearIn(named);
  console.log([...rows, summary].join("\n"));
} else {
  const problems = judge();
  if (problems.length > 0) console.log(problems.join("\n"));
  globalThis.process.exitCode = problems.length > 0 ? 1 : 0;
}
