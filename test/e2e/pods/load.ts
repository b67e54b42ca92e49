/** Writes documents, creates indices and watches the shards while a scenario runs. */
import assert from "node:assert/strict";
import type { RequestOptions } from "node:https";
import { setTimeout as sleep } from "node:timers/promises";

import { eventually } from "../../support/processes.js";
import { send } from "./release.js";

export interface Observed {
  /** Each `SHARD@NODE` of the index `books` that was seen. */
  readonly places: ReadonlySet<string>;
  readonly writesCount: number;
  readonly longestWriteMs: number;
  /** The longest wait of a client of the masters, if the scenario has one. */
  readonly longestChangeMs?: number;
}

const writeMsMax = 60_000;
const writesPerIndexCount = 200;
let documentsCount = 0;

export function forgetDocuments(): void {
  documentsCount = 0;
}

async function shardsOf(client: RequestOptions): Promise<Record<string, string | null>[]> {
  const { status, body } = await send(client, "GET /_cat/shards/books?format=json");
  assert.equal(status, 200, body);
  return JSON.parse(body) as Record<string, string | null>[];
}

export async function untilGreen(client: RequestOptions): Promise<void> {
  const path = "/_cluster/health?wait_for_status=green&wait_for_no_relocating_shards=true";
  const probe = async (): Promise<true | undefined> =>
    (await send(client, `GET ${path}`)).status === 200 || undefined;
  await eventually("the cluster is green", probe, 120_000);
}

/** Repeats a request like a client library. An index that exists counts as created. */
async function put(client: RequestOptions, path: string, body: object): Promise<void> {
  const probe = async (): Promise<true> => {
    const response = await send(client, `PUT ${path}`, body);
    assert.ok(response.status < 300 || response.body.includes("already_exists"), response.body);
    return true;
  };
  await eventually(`PUT ${path} succeeds`, probe, writeMsMax);
}

/** Fails if a shard of `books` is red, or if a write fails for good or is lost. */
export async function underLoad(
  client: RequestOptions,
  work: () => Promise<void>,
): Promise<Observed> {
  const places = new Set<string>();
  const firstCount = documentsCount;
  let longestWriteMs = 0;
  const ended = new AbortController();
  const write = async (): Promise<void> => {
    while (!ended.signal.aborted) {
      await sleep(100);
      const startMs = performance.now();
      await put(client, `/books/_doc/${documentsCount}`, { number: documentsCount });
      longestWriteMs = Math.max(longestWriteMs, performance.now() - startMs);
      documentsCount += 1;
      if (documentsCount % writesPerIndexCount === 0) await put(client, `/i${documentsCount}`, {});
    }
  };
  const watch = async (): Promise<void> => {
    while (!ended.signal.aborted) {
      await sleep(200);
      const copies = await eventually("the shards are listed", () => shardsOf(client), writeMsMax);
      for (const { shard, node, prirep, state } of copies) {
        if (node !== null) places.add(`${shard}@${node?.split(" ")[0]}`);
        assert.ok(
          prirep !== "p" || state === "STARTED" || state === "RELOCATING",
          "a shard is red",
        );
      }
    }
  };
  const end = (): void => {
    ended.abort();
  };
  await Promise.all([write(), watch(), work().finally(end)]).finally(end);
  await untilGreen(client);
  const { body } = await send(client, "GET /books/_count");
  assert.equal((JSON.parse(body) as { count: number }).count, documentsCount, body);
  return { places, writesCount: documentsCount - firstCount, longestWriteMs };
}
