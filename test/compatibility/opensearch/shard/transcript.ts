/** Runs the cases on one shard of OpenSearch or of our engine, and describes each response. */
import type { JsonObject } from "../../../../src/common/base/canonical-json.js";
import { createCases, type Write } from "./cases.js";

export const recordingUrl: URL = new URL("./responses.txt", import.meta.url);

export interface Found {
  readonly total: number;
  readonly hits: readonly { readonly id: string; readonly sort: readonly unknown[] }[];
}

export interface Shard {
  /** Returns `written`, `noop`, or the type of the error. */
  write(write: Write): Promise<string>;
  /** Takes the body of `_search`. Returns the type of the error if it fails. */
  search(body: JsonObject): Promise<Found | string>;
}

export interface Exchange {
  readonly request: string;
  readonly response: string;
}

export async function transcriptOf(shard: Shard): Promise<Exchange[]> {
  const { writes, searches } = createCases();
  const exchanges: Exchange[] = [];
  for (const write of writes) {
    exchanges.push({ request: JSON.stringify(write), response: await shard.write(write) });
  }
  for (const search of searches) {
    const first = await shard.search({ size: 100, ...search });
    const pages = [first];
    const last = typeof first === "string" ? undefined : first.hits.at(-1);
    if ("sort" in search && last !== undefined) {
      pages.push(await shard.search({ ...search, search_after: last.sort }));
    }
    exchanges.push({ request: JSON.stringify(search), response: pages.map(pageText).join(" | ") });
  }
  return exchanges;
}

/** The order by score is allowed to differ, so hits without sort values are ordered by ID. */
export function pageText(page: Found | string): string {
  if (typeof page === "string") return page;
  const { total, hits } = page;
  if (hits[0]?.sort.length === 0)
    return [`${total}:`, ...hits.map(({ id }) => id).sort()].join(" ");
  // Java writes 1.0 where JavaScript writes 1.
  const valueText = (value: unknown): string => {
    const text = JSON.stringify(value);
    return /^-?\d+\./.test(text) || /^-?\d+e/.test(text) ? String(Number(text)) : text;
  };
  return [`${total}:`, ...hits.map(({ sort }) => sort.map(valueText).join())].join(" ");
}
