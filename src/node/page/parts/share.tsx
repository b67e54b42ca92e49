/** Shares a search as an address, as a command, or as a file with its hits. */
import type { JSX } from "preact";
import { useState } from "preact/hooks";

import { hasToken } from "../../../common/page/access.js";
import { Copyable } from "../../../common/page/command.js";
import { findAll, searchPathOf, urlOf } from "../api.js";
import { csvRowOf, curlOf } from "../model/exports.js";
import { namesIn, type Source, valuesAt } from "../model/json.js";
import { linesBodyOf, pageLinesCount, type Search } from "../model/search.js";
import { countText } from "../model/text.js";
import { timesOf } from "../model/times.js";
import { addressOf, type Place } from "../model/view.js";
import { useLoad } from "../use-load.js";
import { useView } from "../use-view.js";
import { Problem } from "./problem.js";

interface Download {
  readonly search: Search;
  readonly format: "ndjson" | "csv";
}

const hitsCountMax = 10_000;
const batchCount = 500;
const fileLengthMax = 200_000_000;

export function Share({ search }: { readonly search: Search }): JSX.Element {
  const { view } = useView();
  const [download, setDownload] = useState<Download>();
  const { value, failure, isBusy, retry } = useLoad(download, save);
  const fixed = addressOf({ ...view, ...(search.range && timesOf(search.range)), follow: false });
  const command = curlOf(
    urlOf(searchPathOf(search.index)),
    linesBodyOf(search, pageLinesCount),
    hasToken(),
  );
  return (
    <dl class="share" aria-busy={isBusy}>
      <dt>Address with fixed times</dt>
      <dd>
        <Copyable text={new URL(fixed, location.href).href} />
      </dd>
      <dt>Command</dt>
      <dd>
        <Copyable text={command} />
      </dd>
      <dt>The first {countText(hitsCountMax, "hit")}</dt>
      <dd>
        {(["ndjson", "csv"] as const).map((format) => (
          <button
            key={format}
            type="button"
            onClick={() => {
              setDownload({ search, format });
            }}
          >
            Download {format.toUpperCase()}
          </button>
        ))}
        <span role="status">{isBusy ? "Loading …" : download?.search === search && value}</span>
        {failure && !isBusy && (
          <Problem failure={failure} effect="No file was saved." onRetry={retry} />
        )}
      </dd>
    </dl>
  );
}

/** Returns the text for the person. */
async function save({ search, format }: Download, signal: AbortSignal): Promise<string> {
  const { sources, isCut } = await loadSources(search, signal);
  const rows = format === "csv" ? csvOf(sources) : sources.map((one) => `${JSON.stringify(one)}\n`);
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob(rows));
  link.download = `${search.index.replaceAll(/[^\w-]+/g, "_")}.${format}`;
  link.click();
  setTimeout(() => {
    URL.revokeObjectURL(link.href);
  }, 60_000);
  const hits = countText(sources.length, "hit");
  return isCut
    ? `The file has only the first ${hits}. For the others, choose shorter times.`
    : `The file has all ${hits}.`;
}

async function loadSources(
  search: Search,
  signal: AbortSignal,
): Promise<{ sources: Source[]; isCut: boolean }> {
  const sources: Source[] = [];
  let after: Place | undefined;
  for (let length = 0; ;) {
    const body = {
      ...linesBodyOf(search, batchCount),
      search_after: after,
      track_total_hits: false,
    };
    const { hits } = (await findAll(search.index, body, signal)).hits;
    for (const { _source: source = {}, sort } of hits) {
      if (sources.length === hitsCountMax || length > fileLengthMax)
        return { sources, isCut: true };
      sources.push(source);
      length += JSON.stringify(source).length;
      after = sort;
    }
    if (hits.length < batchCount) return { sources, isCut: false };
  }
}

/** The byte order mark tells spreadsheets that the file has UTF-8. */
function csvOf(sources: readonly Source[]): string[] {
  const names = [...namesIn(sources)];
  const cells = sources.map((source) => csvRowOf(names.map((name) => valuesAt(source, name))));
  return ["\uFEFF", csvRowOf(names.map((name) => [name])), ...cells];
}
