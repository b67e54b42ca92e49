/**
 * Reads the same log lines on the search page of any node, again and again.
 *
 * Invariant: the page shows all lines in the same order, or it says that some are missing.
 */
import { setTimeout as wait } from "node:timers/promises";

import { assertDefined } from "../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import { jsonLines, send } from "../../support/node/http-requests.js";
import { eventually } from "../../support/processes.js";
import type { ChaosDataNodes } from "./data-nodes.js";
import { createLimitedToken } from "./limited-token.js";
import { healWithinMs, pageLinesCount, visitMsMax, visitorsCount, visitPauseMs } from "./limits.js";

/** The history of the masters omits these indices. */
export const pagePrefix = "page-";

export interface Seen {
  readonly messages: readonly string[];
  readonly total: number | undefined;
  readonly alerts: string;
  /** The text below the last line. */
  readonly end: string;
  readonly asksForToken: boolean;
  readonly exceptions: readonly string[];
  readonly retriesCount: number;
}

export interface Visitor {
  /** Returns undefined if the node did not serve the page, or after the signal. */
  readonly visit: (address: string, signal: AbortSignal) => Promise<Seen | undefined>;
  readonly close: () => Promise<void>;
}

/** Imported by its address, because it needs the types of a browser. */
const visitorModule = new URL("../../e2e/dashboard/search/visitor.js", import.meta.url).href;
const firstMs = Date.parse("2026-01-01T00:00:00Z");
const view = { index: `${pagePrefix}*`, from: "2025-12-31T00:00:00Z", to: "2026-01-02T00:00:00Z" };

export class PageReader {
  readonly #nodes: ChaosDataNodes;
  readonly #random: Random;
  readonly #counts = { complete: 0, incomplete: 0, unanswered: 0, retries: 0 };
  readonly #findings = new Set<string>();
  #visitor: Visitor | undefined;
  #expected: readonly string[] = [];

  constructor(nodes: ChaosDataNodes, seed: number) {
    this.#nodes = nodes;
    this.#random = createRandom(seed);
  }

  /** One index has no replica, so that each lost node leaves a gap. */
  async prepare(endpoint: string): Promise<void> {
    const node = assertDefined(this.#nodes.all[0], "there are nodes");
    for (const replicasCount of [0, 1]) {
      const index = `${pagePrefix}${replicasCount}`;
      const settings = { number_of_shards: 3, number_of_replicas: replicasCount };
      await send(node, `PUT /${index}`, { settings });
      await send(node, `POST /${index}/_bulk`, bulkOf(index));
    }
    const token = await createLimitedToken(endpoint, "reader", [view.index]);
    const loaded = (await import(visitorModule)) as {
      startVisitor: (token: string) => Promise<Visitor>;
    };
    this.#visitor = await loaded.startVisitor(token);
    const { messages } = await this.#readWithoutFaults();
    if (new Set(messages).size !== 2 * pageLinesCount)
      throw new Error(`the search page shows ${messages.length} of ${2 * pageLinesCount} lines`);
    this.#expected = messages;
  }

  async run(stop: AbortSignal): Promise<void> {
    const repeat = async (): Promise<void> => {
      while (!stop.aborted) {
        this.#judge(await this.#visit(AbortSignal.any([stop, AbortSignal.timeout(visitMsMax)])));
        await wait(visitPauseMs);
      }
    };
    await Promise.all(Array.from({ length: visitorsCount }, repeat));
  }

  /** Without faults, the page must show all lines again. Returns the problems. */
  async check(): Promise<readonly string[]> {
    try {
      this.#judge(await this.#readWithoutFaults());
    } finally {
      await this.#visitor?.close();
    }
    return [...this.#findings];
  }

  summary(): string {
    const counts = Object.entries(this.#counts).map(([name, count]) => `${name} ${count}`);
    return `visits of the search page: ${counts.join(", ")}`;
  }

  #visit(signal: AbortSignal): Promise<Seen | undefined> {
    const { all } = this.#nodes;
    const { url } = assertDefined(all[this.#random.below(all.length)], "there are nodes");
    const address = `${url}/_ui/#${new URLSearchParams(view).toString()}`;
    return assertDefined(this.#visitor, "the browser runs").visit(address, signal);
  }

  #readWithoutFaults(): Promise<Seen> {
    const read = async (): Promise<Seen> => {
      const seen = await this.#visit(AbortSignal.timeout(healWithinMs));
      if (seen?.alerts !== "") throw new Error(seen?.alerts ?? "the page does not respond");
      return seen;
    };
    return eventually("the search page shows no problem", read, healWithinMs);
  }

  #judge(seen: Seen | undefined): void {
    this.#counts.retries += seen?.retriesCount ?? 0;
    this.#counts[seen ? (seen.alerts === "" ? "complete" : "incomplete") : "unanswered"] += 1;
    const problem = seen && problemOf(seen, this.#expected);
    if (problem === undefined) return;
    const shown = { ...seen, messages: seen?.messages.length };
    this.#findings.add(`the search page ${problem}: ${JSON.stringify(shown)}`);
  }
}

export function problemOf(seen: Seen, expected: readonly string[]): string | undefined {
  const { messages, alerts } = seen;
  if (seen.exceptions.length > 0) return "has thrown an exception";
  if (seen.asksForToken) return "rejects a valid token";
  const isShort = messages.length < expected.length;
  if (isShort && (alerts === "" || seen.end.includes("no more"))) return "hides that its list ends";
  const shown = new Set(messages);
  // Only a first page can lack lines in between.
  const wanted = alerts.includes("Lines are missing")
    ? expected.filter((one) => shown.has(one))
    : expected.slice(0, messages.length);
  if (wanted.join() !== messages.join()) return "skips, repeats or reorders lines";
  return alerts === "" && seen.total !== expected.length ? "shows a wrong total" : undefined;
}

/** Many lines have the same time, and both indices have the same IDs. */
function bulkOf(index: string): string {
  const lines = Array.from({ length: pageLinesCount }, (_, at) => [
    { index: { _id: String(at) } },
    { "@timestamp": new Date(firstMs + 1000 * Math.floor(at / 17)), message: `${index} ${at}` },
  ]);
  return jsonLines(lines.flat());
}
