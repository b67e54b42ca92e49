/** Sends requests to the node that has served the page. */
import { accessHeaders, refusalOf } from "../../common/page/access.js";
import { parseExactly, type Scalar } from "./model/json.js";
import type { Hit } from "./model/search.js";
import { countText } from "./model/text.js";

export interface Bucket {
  readonly key: Scalar;
  readonly key_as_string?: string;
  readonly doc_count: number;
  readonly levels?: Aggregation;
  readonly error?: Bucket;
  readonly warning?: Bucket;
}

export interface Aggregation {
  readonly buckets?: readonly Bucket[];
  readonly sum_other_doc_count?: number;
  readonly doc_count_error_upper_bound?: number;
  readonly value?: number | null;
}

export interface Found {
  readonly hits: { readonly total?: { readonly value: number }; readonly hits: readonly Hit[] };
  readonly aggregations?: Readonly<Record<string, Aggregation>>;
  /** Set if the response lacks the documents of some shards. */
  readonly gap: Gap | undefined;
}

interface Outcome {
  readonly timed_out: boolean;
  readonly _shards: {
    readonly total: number;
    readonly successful: number;
    readonly failures?: readonly {
      readonly index?: string;
      readonly reason?: { readonly reason?: string };
    }[];
  };
}

export class Gap extends Error {
  readonly isTimeout: boolean;

  constructor(text: string, isTimeout: boolean) {
    super(text);
    this.isTimeout = isTimeout;
  }
}

const responseMsMax = 90_000;
/** The header `Date` has only seconds, so the page ignores a smaller difference. */
const skewMsMin = 5000;
let skewMs = 0;

/** Follows the clock of the node, because a wrong clock of the browser would hide new lines. */
export function nowMs(): number {
  return Date.now() + skewMs;
}

export function urlOf(path: string): string {
  return new URL(`../${path}`, location.href).href;
}

export function searchPathOf(index: string): string {
  return `${encodeURIComponent(index)}/_search`;
}

/** @throws Refusal for an error status, or the error of `fetch` if there is no response. */
export async function request<Body>(
  path: string,
  signal: AbortSignal,
  body?: object,
): Promise<Body> {
  const response = await fetch(urlOf(path), {
    headers: { ...accessHeaders(), ...(body && { "content-type": "application/json" }) },
    ...(body && { method: "POST", body: JSON.stringify(body) }),
    signal: AbortSignal.any([signal, AbortSignal.timeout(responseMsMax)]),
    cache: "no-store",
  });
  const differenceMs = Date.parse(response.headers.get("date") ?? "") + 1000 - Date.now();
  skewMs = Math.abs(differenceMs) > skewMsMin ? differenceMs : 0;
  if (!response.ok) throw await refusalOf(response);
  return parseExactly(await response.text()) as Body;
}

/** The caller must show the gap. */
export async function findSome(index: string, body: object, signal: AbortSignal): Promise<Found> {
  const found = await request<Found & Outcome>(searchPathOf(index), signal, body);
  return { ...found, gap: gapOf(found) };
}

/** @throws Gap */
export async function findAll(index: string, body: object, signal: AbortSignal): Promise<Found> {
  const found = await findSome(index, body, signal);
  if (found.gap !== undefined) throw found.gap;
  return found;
}

function gapOf({ timed_out: isTimeout, _shards: shards }: Outcome): Gap | undefined {
  const { total, successful, failures: [first] = [] } = shards;
  if (successful === total)
    return isTimeout ? new Gap("the search took too long", true) : undefined;
  const cause =
    first === undefined
      ? ""
      : `, in ${first.index ?? "an index"}: ${first.reason?.reason ?? "no reason is known"}`;
  return new Gap(`${total - successful} of ${countText(total, "shard")} failed${cause}`, isTimeout);
}

/** A boolean has the key 0 or 1, which no query accepts. */
export function valueOf({ key, key_as_string: text }: Bucket): Scalar {
  return text ?? key;
}
