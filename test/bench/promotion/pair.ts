/** A shard with one replica on two data nodes, in any system with OpenSearch's REST API. */
import { setTimeout as sleep } from "node:timers/promises";

import { assertDefined } from "../../../src/common/base/assert.js";
import { eventually, type ManagedProcess } from "../../support/processes.js";
import { callHttp } from "../ready/http-calls.js";

const pollMs = 4;
const patienceMs = 180_000;

interface Routing {
  readonly nodes: Readonly<Record<string, { readonly name: string } | undefined>>;
  readonly routing_table: {
    readonly indices: Readonly<
      Record<string, { readonly shards: Readonly<Record<string, readonly Copy[]>> }>
    >;
  };
}

interface Copy {
  readonly primary: boolean;
  readonly state: string;
  readonly node: string | null;
}

export class Pair {
  readonly #url: string;
  readonly #nodes: readonly ManagedProcess[];

  /** The name of each process must be that of its node. */
  constructor(url: string, nodes: readonly ManagedProcess[]) {
    this.#url = url;
    this.#nodes = nodes;
  }

  async createIndex(): Promise<void> {
    const settings = { number_of_shards: 1, number_of_replicas: 1 };
    const create = (): Promise<string | undefined> =>
      callHttp("PUT", `${this.#url}/pair?wait_for_active_shards=0`, { settings }).catch(
        () => undefined,
      );
    await eventually("the index is created", create, patienceMs);
    await this.#untilComplete();
  }

  /** Returns the time from the signal until the cluster state shows the replica as primary. */
  async promoteAfter(signal: "SIGKILL" | "SIGSTOP"): Promise<number> {
    const [name] = await this.#started();
    const victim = assertDefined(
      this.#nodes.find((one) => one.name === name),
      "the primary has a node",
    );
    const startMs = performance.now();
    victim.signal(signal);
    while ([name, undefined].includes((await this.#started())[0])) {
      if (performance.now() - startMs > patienceMs) throw new Error("no replica was promoted");
      await sleep(pollMs);
    }
    const tookMs = performance.now() - startMs;
    await victim.kill();
    victim.start();
    await this.#untilComplete();
    return tookMs;
  }

  async #untilComplete(): Promise<void> {
    const isComplete = async (): Promise<true | undefined> =>
      (await this.#started()).length === 2 || undefined;
    await eventually("both copies are started", isComplete, patienceMs);
    await sleep(1000);
  }

  /** Names of the nodes with started copies, the primary first. Empty without a primary. */
  async #started(): Promise<string[]> {
    const text = await callHttp("GET", `${this.#url}/_cluster/state/routing_table,nodes/pair`);
    const { nodes, routing_table: table } = JSON.parse(text) as Routing;
    const started = (table.indices["pair"]?.shards["0"] ?? []).filter(
      ({ state }) => state === "STARTED",
    );
    if (!started.some(({ primary }) => primary)) return [];
    started.sort((a, b) => Number(b.primary) - Number(a.primary));
    return started.map(({ node }) => nodes[node ?? ""]?.name ?? "");
  }
}
