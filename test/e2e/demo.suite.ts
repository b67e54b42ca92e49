/** The cluster of `npm start` keeps the documents of OpenSearch's clients when a node is lost. */
import { describe, expect, it } from "vitest";

import { documentPortsOf } from "../../src/tools/demo/plan.js";
import { type DebianPackage, debianPackages } from "../support/debian-packages.js";
import { loadWithJavaScript, loadWithPython } from "../support/node/client-loads.js";
import { send } from "../support/node/http-requests.js";
import { skipWithoutClients } from "../support/opensearch-clients.js";
import { eventually } from "../support/processes.js";
import { planWithFreePorts, RunningDemo } from "../support/running-demo.js";

export const patienceMs = 300_000;
const sampleCount = 3000;
const word = "game";
const clients = { python: loadWithPython, javascript: loadWithJavaScript };
const indices = Object.keys(clients);
export const foundLine = 'a search for "island" finds: The Mysterious Island, Treasure Island';

interface Hit {
  readonly _id: string;
  readonly _source: DebianPackage;
  readonly sort: readonly unknown[];
}

/** The full size has all packages instead of a sample, and the default delay of a restart. */
export function describeLoad({ isFullSize }: { readonly isFullSize: boolean }): void {
  describe("the demo cluster", () => {
    it(
      "keeps every acknowledged document when a node is killed and erased under load",
      async (context) => {
        skipWithoutClients(context, "python");
        const plan = await planWithFreePorts(3, 3);
        const demo = new RunningDemo(plan, isFullSize ? [] : ["--restart=2"]);
        const all = await debianPackages();
        if (all.length < sampleCount)
          context.skip("needs Debian's lists of packages: apt-get update");
        const step = isFullSize ? 1 : Math.floor(all.length / sampleCount);
        const packages = all.filter((_, at) => at % step === 0);
        const urls = documentPortsOf(plan).map((port) => `http://127.0.0.1:${port}`);
        const [first = "", second = ""] = urls;
        await demo.untilOutput("Ctrl-C stops everything");
        expect(demo.output).toContain(foundLine);
        await Promise.all(indices.map((index) => createIndex(first, index)));

        const startMs = performance.now();
        const loss = Promise.withResolvers<undefined>();
        const loads = Object.entries(clients).map(([index, load]) =>
          load({ urls, index, word, documents: lastThirdAfter(packages, loss.promise) }),
        );
        const results = Promise.all(loads.map((load) => load.matchingIds));
        const counts = (): number[] => loads.map((load) => load.acknowledgedCount());
        const isUnderway = (): true | undefined =>
          Math.min(...counts()) > packages.length / 10 || undefined;
        await Promise.race([results, eventually("both clients load", isUnderway, patienceMs)]);
        const countsAtLoss = counts();
        await demo.loseNode("n2").finally(() => {
          loss.resolve(undefined);
        });
        for (const found of await results) expectHits(found, packages);
        const loadMs = performance.now() - startMs;
        expect(counts()).toEqual([packages.length, packages.length]);
        for (const index of indices) await expectDocuments(first, index, packages);

        // After the loss of a second node, some shards have only the copy on the erased node.
        await eventually("the erased node has copies again", () => hasReturned(first), patienceMs);
        await demo.loseNode("n1");
        for (const index of indices) await expectDocuments(second, index, packages);
        if (isFullSize) {
          process.stdout.write(
            `each client loaded ${packages.length} documents in ${Math.round(loadMs)} ms; ` +
              `the node was killed after ${countsAtLoss.join(" and ")}\n`,
          );
        }
      },
      patienceMs,
    );
  });
}

/** Keeps a fast client from finishing before the loss. */
async function* lastThirdAfter<T>(items: readonly T[], loss: Promise<void>): AsyncGenerator<T> {
  const at = Math.floor((items.length * 2) / 3);
  yield* items.slice(0, at);
  await loss;
  yield* items.slice(at);
}

async function createIndex(url: string, index: string): Promise<void> {
  const settings = { number_of_shards: 3, number_of_replicas: 1 };
  const created = await send({ url }, `PUT /${index}?wait_for_active_shards=all`, { settings });
  expect(created.body).toMatchObject({ shards_acknowledged: true });
}

async function hasReturned(url: string): Promise<true | undefined> {
  const { body } = await send<readonly Readonly<Record<string, string>>[]>(
    { url },
    `GET /_cat/shards/${indices.join()}?format=json`,
  );
  const isStarted = body.every(({ state }) => state === "STARTED");
  return (isStarted && body.some(({ node }) => node === "n2")) || undefined;
}

/** The two bounds leave open how the node splits words at punctuation. */
function expectHits(found: readonly string[], packages: readonly DebianPackage[]): void {
  const namesWith = (pattern: string): string[] =>
    packages.filter((one) => new RegExp(pattern, "i").test(one.description)).map((one) => one.name);
  const [certain, possible] = [namesWith(`(^| )${word}( |$)`), new Set(namesWith(word))];
  const hits = new Set(found);
  expect(certain.length).toBeGreaterThan(5);
  expect(hits.size).toBe(found.length);
  expect(certain.filter((name) => !hits.has(name))).toEqual([]);
  expect(found.filter((name) => !possible.has(name))).toEqual([]);
}

async function expectDocuments(
  url: string,
  index: string,
  packages: readonly DebianPackage[],
): Promise<void> {
  const line = `POST /${index}/_search?allow_partial_search_results=false`;
  const stored = new Map<string, string>();
  for (let after: Hit["sort"] | undefined; ;) {
    const search = { size: 10_000, sort: ["_id"], search_after: after };
    const { status, body } = await send<{ hits: { hits: Hit[] } }>({ url }, line, search);
    if (status !== 200) throw new Error(JSON.stringify(body));
    for (const hit of body.hits.hits) stored.set(hit._id, JSON.stringify(hit._source));
    after = body.hits.hits.at(-1)?.sort;
    if (after === undefined) break;
  }
  expect(packages.filter((one) => stored.get(one.name) !== JSON.stringify(one))).toEqual([]);
  // A document in two shards would count twice.
  expect((await send({ url }, `GET /${index}/_count`)).body).toMatchObject({
    count: packages.length,
  });
}
