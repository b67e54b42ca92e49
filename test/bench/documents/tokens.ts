/** Compares the rates of a limited and an unlimited token, with few and with many indices. */
import { runAdmin } from "../../support/admin-program.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import type { Run } from "../compare.js";
import { callHttp } from "../ready/http-calls.js";
import type { Part } from "../report.js";
import { median } from "../statistics.js";
import { documentText, mappings, searchedWord } from "./corpus.js";
import { closeAtEnd } from "./systems.js";

const shareMin = 0.95;
const manyCount = 5000;
const clientsCount = 4;
const turnMs = 150;
const roundsCount = 61;
const bulkLinesCount = 100;

type Headers = Readonly<Record<string, string>>;
type Load = (url: string, number: number, headers: Headers) => Promise<unknown>;

const loads: Readonly<Record<string, Load>> = {
  "bulk requests": (url, number, headers) => {
    const lines = Array.from(
      { length: bulkLinesCount },
      (_, at) => `{"create":{}}\n${documentText(number * bulkLinesCount + at)}\n`,
    );
    return callHttp("POST", `${url}/logs-now/_bulk`, Buffer.from(lines.join("")), headers);
  },
  "searches in a pattern": (url, number, headers) =>
    callHttp("GET", `${url}/logs-n*/_search?q=${searchedWord("rare", number)}`, undefined, headers),
};

export async function benchTokens({ lifetime, say }: Run): Promise<Part> {
  const cluster = await ProcessCluster.start(1, 1);
  closeAtEnd(lifetime, cluster);
  await cluster.createIndex("logs-now", { settings: { number_of_replicas: 0 }, mappings });
  const limited = await createToken(cluster, "writer", "--index", "logs-*", "--index", "orders");
  const unlimited = await createToken(cluster, "coordination");
  const verdicts: Part["verdicts"][number][] = [];
  for (const indicesCount of [1, manyCount]) {
    await addIndices(cluster, indicesCount - 1);
    for (const [name, load] of Object.entries(loads)) {
      say(`${name} with ${indicesCount} indices`);
      const share = await shareOf(cluster.node().url, load, [limited, unlimited]);
      verdicts.push({
        bar: `with ${indicesCount} indices, a limited token has ${shareMin} of the rate of ${name}`,
        measured: share.toFixed(3),
        met: share >= shareMin,
      });
    }
  }
  return { lines: [], verdicts };
}

async function createToken(
  cluster: ProcessCluster,
  role: string,
  ...flags: string[]
): Promise<Headers> {
  const endpoint = ["--endpoint", cluster.grpcAddress(0)];
  const { stdout } = await runAdmin("token", "create", role, "--role", role, ...flags, ...endpoint);
  return { authorization: `Bearer ${/qm_\S+/.exec(stdout)?.[0]}` };
}

/** These get no copies, because only their names matter. The token may use half of them. */
async function addIndices(cluster: ProcessCluster, count: number): Promise<void> {
  const { url } = cluster.masterHttp();
  const persistent = {
    "cluster.routing.allocation.enable": "none",
    "cluster.max_shards_per_node": 3 * manyCount,
  };
  await callHttp("PUT", `${url}/_cluster/settings`, { persistent });
  for (let number = 0; number < count; number++) {
    const name = `${number % 2 === 0 ? "logs" : "other"}-${number}`;
    await callHttp("PUT", `${url}/${name}?wait_for_active_shards=0`);
  }
}

/** Returns the median ratio of both rates. The tokens take turns, in alternating order. */
async function shareOf(url: string, load: Load, tokens: readonly Headers[]): Promise<number> {
  let sentCount = 0;
  const rateOf = async (headers: Headers): Promise<number> => {
    const [startMs, startCount] = [performance.now(), sentCount];
    const runClient = async (): Promise<void> => {
      while (performance.now() < startMs + turnMs) await load(url, sentCount++, headers);
    };
    await Promise.all(Array.from({ length: clientsCount }, runClient));
    return (sentCount - startCount) / (performance.now() - startMs);
  };
  const ratios: number[] = [];
  for (let round = 0; round < roundsCount; round++) {
    const rates = [0, 0];
    for (const at of [round % 2, 1 - (round % 2)]) rates[at] = await rateOf(tokens[at] ?? {});
    const [limited = 0, unlimited = 0] = rates;
    ratios.push(limited / unlimited);
  }
  return median(ratios);
}
