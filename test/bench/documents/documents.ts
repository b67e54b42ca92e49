/** Writes, reads and searches through quidditch-node, in turns with OpenSearch. */
import type { Run } from "../compare.js";
import { Lifetime } from "../lifetime.js";
import type { Part } from "../report.js";
import { benchDashboard } from "./dashboard.js";
import { logLines, packageTexts } from "./large-corpora.js";
import { benchLargeShard } from "./large-shard.js";
import { benchPauses } from "./pauses.js";
import { benchReplicated } from "./replicated.js";
import { benchSnapshots } from "./snapshots.js";
import { benchLoads } from "./week/loads.js";
import { benchWeek } from "./week/week.js";
import { benchTokens } from "./tokens.js";
import { benchSearchPage } from "./week/search-page.js";

const parts: Readonly<Record<string, (run: Run) => Promise<Part>>> = {
  week: benchWeek,
  loads: benchLoads,
  replicated: benchReplicated,
  logs: (run) => benchLargeShard(run, logLines),
  text: (run) => benchLargeShard(run, packageTexts()),
  dashboard: benchDashboard,
  snapshots: benchSnapshots,
  pauses: benchPauses,
  tokens: benchTokens,
  page: benchSearchPage,
};

/** `--only` has names of parts, and `quidditch` for a run without OpenSearch, separated by commas. */
export async function benchDocuments(run: Run): Promise<Part> {
  const words = run.only?.split(",") ?? [];
  const names = words.filter((word) => word !== "quidditch");
  if (!names.every((name) => name in parts)) {
    const known = ["quidditch", ...Object.keys(parts)].join(", ");
    throw new Error(`--only ${words.join()} is not valid for this benchmark; use ${known}`);
  }
  const only = words.find((word) => word === "quidditch");
  const results: Part[] = [];
  for (const [name, part] of Object.entries(parts)) {
    if (names.length > 0 && !names.includes(name)) continue;
    const lifetime = new Lifetime();
    run.lifetime.add(lifetime);
    results.push(await part({ ...run, only, lifetime }));
    await lifetime.close();
  }
  return {
    lines: results.flatMap(({ lines }) => ["", ...lines]),
    verdicts: results.flatMap(({ verdicts }) => verdicts),
  };
}
