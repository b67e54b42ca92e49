/** The documents and searches for a large shard. A number always gives the same document. */
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { assert } from "../../../src/common/base/assert.js";
import { createRandom } from "../../../src/common/base/random.js";

export interface Corpus {
  readonly name: string;
  /** @param fraction Returns random numbers from 0 up to 1. */
  readonly messageOf: (fraction: () => number) => string;
  readonly words: { readonly rare: string; readonly three: string; readonly phrase: string };
}

export const properties: object = {
  "@timestamp": { type: "date" },
  host: { type: "keyword" },
  level: { type: "keyword" },
  status: { type: "integer" },
  bytes: { type: "long" },
  trace: { type: "keyword" },
  message: { type: "text" },
};

/** The frequencies of its words follow Zipf's law. */
export const logLines: Corpus = {
  name: "log lines",
  messageOf(fraction) {
    let text = "";
    for (let at = 0; at < 20; at++) text += ` w${Math.floor(50_000 ** fraction())}`;
    return text.slice(1);
  },
  words: { rare: "w20000", three: "w5 w300 w9000", phrase: "w3 w40" },
};

/** Each message joins two random paragraphs of Debian's package descriptions, which apt downloads. */
export function packageTexts(): Corpus {
  const folder = mkdtempSync(join(tmpdir(), "descriptions-"));
  try {
    mkdirSync(join(folder, "partial"));
    const options = [
      `Dir::State::lists=${folder}`,
      `Dir::Cache=${folder}`,
      "Acquire::Languages=en",
    ];
    execFileSync("apt-get", ["update", ...options.map((option) => `-o${option}`)], {
      stdio: "ignore",
    });
    const files = readdirSync(folder).filter((name) => name.includes("Translation-en"));
    const text = execFileSync("/usr/lib/apt/apt-helper", ["cat-file", ...files], {
      cwd: folder,
      encoding: "utf8",
      maxBuffer: 2 ** 29,
    });
    const paragraphs = [
      ...new Set(
        text.match(/(^ [^.\n].*\n)+/gm)?.map((lines) => lines.replace(/\s+/g, " ").trim()),
      ),
    ];
    assert(paragraphs.length > 10_000, "apt has the English descriptions of the packages");
    const pick = (fraction: number): string =>
      paragraphs[Math.floor(fraction * paragraphs.length)] ?? "";
    return {
      name: "package descriptions",
      messageOf: (fraction) => `${pick(fraction())} ${pick(fraction())}`,
      words: { rare: "origami", three: "library network astronomy", phrase: "this library" },
    };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

/** One document for each second. */
export function timeMsOf(number: number): number {
  return Date.UTC(2026, 0, 1) + 1000 * Math.floor(number);
}

/** Each version of a document has the same time, and other values. */
export function sourceOf({ messageOf }: Corpus, number: number, version: number): string {
  const random = createRandom(2 * number + version);
  const fraction = (): number => random.uint32() / 2 ** 32;
  return JSON.stringify({
    "@timestamp": new Date(timeMsOf(number)).toISOString(),
    host: `web-${Math.floor(200 ** fraction())}`,
    level: fraction() < 0.03 ? "error" : "info",
    status: fraction() < 0.9 ? 200 : 404,
    bytes: Math.floor(1e6 ** fraction()),
    trace: random.uint32().toString(16) + random.below(2 ** 20).toString(16),
    message: messageOf(fraction),
  });
}

export function searchesOf({ words }: Corpus, documentsCount: number): [string, object][] {
  const sort = [{ "@timestamp": "desc" }];
  const lastHour = { range: { "@timestamp": { gte: new Date(timeMsOf(documentsCount - 3600)) } } };
  const rare = { match: { message: words.rare } };
  const page = { size: 1000, track_total_hits: false };
  return Object.entries({
    "first ten": {},
    "newest ten": { sort },
    "newest errors": { sort, query: { bool: { filter: { term: { level: "error" } } } } },
    "last hour, status 200": {
      sort,
      query: { bool: { filter: [lastHour, { term: { status: 200 } }] } },
    },
    "rare word": { query: rare },
    "rare word, common filter": {
      query: { bool: { must: rare, filter: { term: { level: "info" } } } },
    },
    "three words": { query: { match: { message: words.three } } },
    phrase: { query: { match_phrase: { message: words.phrase } } },
    "next page by time": { ...page, sort, search_after: [timeMsOf(documentsCount / 2)] },
    "next page by ID": { ...page, sort: ["_id"], search_after: ["5"] },
  });
}
