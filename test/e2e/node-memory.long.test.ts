/** The largest requests in cgroups of other sizes than that of node-strain.long.test.ts. */
import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { Lifetime } from "../bench/lifetime.js";
import type { HttpRequest } from "../bench/stalls/input.js";
import { largeDocuments, nodeLimitInputs, type Sizes } from "../bench/stalls/node-inputs.js";
import { metricOf } from "../support/node/cluster-requests.js";
import {
  historyOf,
  nodeProblemsOf,
  problemOf,
  sendTo,
  startWithMemoryCap,
} from "../support/node/strain.js";
import type { ProcessCluster } from "../support/process-cluster.js";

const patienceMs = 1_800_000;

/** The resident memory includes the file of Node, whose pages the system can drop. */
const programMib = 75;
/** Just within the lower limits of a node with 512 MiB. */
const small: Sizes = { documentBytes: 2 ** 20 - 100, largeCount: 60, itemsCount: 48_000 };
const smallInputs = nodeLimitInputs(small).map((one) => ({ ...one, name: `${one.name} that fit` }));

describe.each([
  { capMib: 512, sizes: small, inputs: [...smallInputs, ...nodeLimitInputs()] },
  { capMib: 8192, sizes: undefined, inputs: nodeLimitInputs() },
])(
  "a data node in a cgroup of $capMib MiB",
  { timeout: patienceMs },
  ({ capMib, sizes, inputs }) => {
    const lifetime = new Lifetime();
    let cluster: ProcessCluster;
    let history: string;

    beforeAll(async () => {
      cluster = await startWithMemoryCap(lifetime, capMib);
      history = await historyOf(cluster);
      expect((await sendTo(cluster.node(0), largeDocuments(sizes))).status).toBe(200);
    }, patienceMs);

    afterAll(() => lifetime.close());

    it("takes its memory from the limit", async () => {
      expect(await metricOf(cluster.node(0), "memory_bytes")).toBe(capMib * 2 ** 20);
    });

    it.each(inputs)("serves $name, or rejects it, for one client and for six", async (input) => {
      const requests = input.requests() as HttpRequest[];
      const responses = [];
      for (const [at, request] of requests.entries())
        responses.push(await sendTo(cluster.node(at % 2), request));
      const first = requests[0] ?? expect.unreachable();
      const clients = cluster.nodes.flatMap((node) => [node, node, node]);
      responses.push(...(await Promise.all(clients.map((node) => sendTo(node, first)))));
      expect(await nodeProblemsOf(cluster, history, capMib + programMib)).toEqual([]);
      expect(responses.flatMap(problemOf)).toEqual([]);
    });
  },
);
