/** The report of the benchmark of documents, and its bars. */
import { assertDefined } from "../../../src/common/base/assert.js";
import { ratio, type Verdict } from "../bars.js";
import { formatMs, formatTable, type Part } from "../report.js";
import { median, ratioByRound } from "../statistics.js";
import { bulkDocumentsCount, type LoadFigures } from "./workload.js";

const loadTitles = {
  bulk: "bulk request",
  write: "single write",
  read: "read by ID",
  rare: "search, word in 0.05 %",
  medium: "search, word in 1 %",
  frequent: "search, word in 25 %",
} as const;

export type LoadName = keyof typeof loadTitles;

export interface Results {
  readonly name: string;
  readonly rounds: Readonly<Record<LoadName, readonly LoadFigures[]>>;
  readonly outagesMs: number[];
  /** Highest resident memory of one process during the loads. */
  readonly nodeMib: number;
  readonly masterMib: number;
  /** Total of all nodes. */
  readonly diskMib: number;
}

interface Row {
  readonly title: string;
  /** One value for each round. */
  readonly valuesOf: (results: Results) => readonly number[];
  /** Bounds of the ratio to OpenSearch's value. */
  readonly max?: number;
  readonly min?: number;
}

function timeRow(name: LoadName): Row {
  const title = `${loadTitles[name]}, median ms`;
  return { title, valuesOf: ({ rounds }) => rounds[name].map(({ p50Ms }) => p50Ms) };
}

const rows: readonly Row[] = [
  { ...timeRow("write"), max: 0.8 },
  {
    title: "bulk indexing, documents/s",
    valuesOf: ({ rounds }) => rounds.bulk.map(({ perSecond }) => perSecond * bulkDocumentsCount),
    min: 0.8,
  },
  { ...timeRow("read"), max: 1 },
  { ...timeRow("rare"), max: 1 },
  timeRow("medium"),
  timeRow("frequent"),
  { title: "no writes after kill -9, ms", valuesOf: ({ outagesMs }) => outagesMs, max: 0.5 },
  { title: "peak memory of a node, MiB", valuesOf: ({ nodeMib }) => [nodeMib], max: 0.5 },
  { title: "the same plus a master, MiB", valuesOf: (one) => [one.nodeMib + one.masterMib] },
  { title: "disk of all nodes, MiB", valuesOf: ({ diskMib }) => [diskMib] },
];

/** `all` has the results of quidditch-node, and then those of OpenSearch if it ran. */
export function reportOf(all: readonly Results[], documentsCount: number): Part {
  const [ours, theirs] = [assertDefined(all[0], "quidditch-node has results"), all[1]];
  const ratioOf = ({ valuesOf }: Row): number | undefined =>
    theirs && ratioByRound(valuesOf(ours), valuesOf(theirs), (value) => value);
  const summary = rows.map((row) => [
    row.title,
    ...all.map((one) => rangeText(row.valuesOf(one))),
    ratioOf(row)?.toFixed(2) ?? "",
  ]);
  const names = all.map(({ name }) => name);
  return {
    lines: [
      `3 nodes, 3 shards, 1 replica, ${documentsCount} documents at the end`,
      "",
      ...formatTable(["median (range) of the rounds", ...names, "ratio"], summary),
      "",
      ...formatTable(["ms for one request", "", "p50", "p99", "processor"], detailsOf(all)),
    ],
    verdicts: rows.flatMap((row) => verdictsOf(row, ratioOf(row))),
  };
}

function verdictsOf({ title, min, max }: Row, found: number | undefined): Verdict[] {
  const bound = min ?? max;
  if (bound === undefined) return [];
  const bar = `${title}: ${min === undefined ? "at most" : "at least"} ${bound}x OpenSearch's`;
  if (found === undefined) return [{ bar, measured: "OpenSearch did not run" }];
  const met = min === undefined ? found <= bound : found >= bound;
  return [{ bar, measured: ratio(found, 1), met }];
}

function detailsOf(all: readonly Results[]): string[][] {
  return Object.entries(loadTitles).flatMap(([load, title]) =>
    all.map(({ name, rounds }) => {
      const cells = (["p50Ms", "p99Ms", "processorMs"] as const).map((key) =>
        formatMs(median(rounds[load as LoadName].map((round) => round[key]))),
      );
      return [title, name, ...cells];
    }),
  );
}

function rangeText(values: readonly number[]): string {
  const text = (value: number): string => value.toFixed(value < 100 ? 2 : 0);
  const range = ` (${text(Math.min(...values))} to ${text(Math.max(...values))})`;
  return text(median(values)) + (values.length > 1 ? range : "");
}
