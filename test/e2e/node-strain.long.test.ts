/** Large and malformed requests to quidditch-node, directly and through another node. */
import { setTimeout as sleep } from "node:timers/promises";

import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";

import { fieldHead } from "../../src/common/net/protocol/field-heads.js";
import { dataMessages } from "../../src/common/net/protocol/load.js";
import { structTags } from "../../src/node/server/grpc/struct-format.js";
import { bulkItemsMax, unreadMsMax } from "../../src/node/server/limits.js";
import { Lifetime } from "../bench/lifetime.js";
import type { HttpRequest, Input } from "../bench/stalls/input.js";
import { titleOf } from "../bench/stalls/inputs.js";
import { largeIndex } from "../bench/stalls/large-state.js";
import { formatQueries, generatedNodeInputs, largeDocuments } from "../bench/stalls/node-inputs.js";
import { largeReads, nodeLimitInputs } from "../bench/stalls/node-inputs.js";
import { metricOf } from "../support/node/cluster-requests.js";
import { explodingDocuments, explodingSearches } from "../support/node/exploding-searches.js";
import {
  problemOf,
  sendTo,
  sendWithoutReading,
  callWithBytes,
  historyOf,
  nodeProblemsOf,
  startWithMemoryCap,
} from "../support/node/strain.js";
import type { ProcessCluster } from "../support/process-cluster.js";
import { eventually } from "../support/processes.js";

const patienceMs = 1_800_000;

const lifetime = new Lifetime();
let cluster: ProcessCluster;
let history: string;

beforeAll(async () => {
  cluster = await startWithMemoryCap(lifetime);
  history = await historyOf(cluster);
}, patienceMs);

afterEach(async () => {
  expect(await nodeProblemsOf(cluster, history)).toEqual([]);
});

afterAll(() => lifetime.close());

const requestsOf = (input: Input): readonly HttpRequest[] => input.requests() as HttpRequest[];

describe("a data node", { timeout: patienceMs }, () => {
  it("responds to each large or malformed request without an internal error", async () => {
    const inputs = generatedNodeInputs();
    const problems: string[] = [];
    for (const input of inputs) {
      for (const request of requestsOf(input)) {
        for (const node of cluster.nodes) {
          const { status, start } = await sendTo(node, request);
          if ((status >= 200 && status < 500) || status === 501) continue;
          problems.push(`${node.nodeId} ${titleOf(input)}: ${status} ${start}`);
        }
      }
    }
    expect(inputs.length).toBeGreaterThan(1000);
    expect(problems).toEqual([]);
  });
});

describe("a data node with a search that explodes", { timeout: patienceMs }, () => {
  beforeAll(async () => {
    for (const request of explodingDocuments) {
      expect(problemOf(await sendTo(cluster.node(0), request))).toEqual([]);
    }
  }, patienceMs);

  it.each(explodingSearches)("responds to %s, and to another search", async (_, text, body) => {
    const node = cluster.node(1);
    const [response, other] = await Promise.all([
      sendTo(node, { method: "POST", path: "/exploding/_search?size=0", body }),
      sendTo(node, { method: "GET", path: "/exploding/_search" }),
    ]);
    expect(response.start).toContain(text);
    expect([response.hasFailedPart, other.status]).toEqual([false, 200]);
  });
});

describe("a data node with documents of the maximum size", { timeout: patienceMs }, () => {
  beforeAll(async () => {
    const response = await sendTo(cluster.node(0), largeDocuments());
    expect(problemOf(response)).toEqual([]);
  }, patienceMs);

  const atLimits = nodeLimitInputs();

  it.each(atLimits)("serves $name alone", async (input) => {
    for (const [at, request] of requestsOf(input).entries()) {
      // Each request goes to one node, and the next request to the other one.
      for (const node of cluster.nodes.filter((_, position) => position === at % 2)) {
        const response = await sendTo(node, request);
        expect([request.path, response.status, problemOf(response)]).toEqual([
          request.path,
          expect.toBeOneOf([200, 201]),
          [],
        ]);
      }
    }
  });

  it.each(atLimits)("serves $name, or responds with 429, for six clients", async (input) => {
    const request = requestsOf(input)[0] ?? expect.unreachable();
    const clients = cluster.nodes.flatMap((node) => [node, node, node]);
    const responses = await Promise.all(clients.map((node) => sendTo(node, request)));
    expect(responses.flatMap(problemOf)).toEqual([]);
    expect(responses.filter(({ status }) => status !== 429)).not.toEqual([]);
  });

  it("frees the responses that clients never read, and stays usable meanwhile", async () => {
    const requests = Object.values(largeReads()).flatMap((build) => {
      const { path, ...rest } = build();
      return ["", ...formatQueries].map((query) => ({ ...rest, path: `${path}?${query}` }));
    });
    const repeatsCount = 40;
    const sockets = cluster.nodes.flatMap((node) =>
      requests.map((request) => sendWithoutReading(node, request, repeatsCount)),
    );
    try {
      await sleep(1000);
      for (const node of cluster.nodes) {
        expect(await metricOf(node, "http_body_bytes")).toBeGreaterThan(0);
        const small = { method: "PUT", path: `/${largeIndex}/_doc/small`, body: {} };
        expect(problemOf(await sendTo(node, small))).toEqual([]);
      }
      // The nodes must close these connections themselves.
      for (const node of cluster.nodes) {
        const isFree = async (): Promise<true | undefined> =>
          (await metricOf(node, "http_body_bytes")) === 0 || undefined;
        await eventually(`${node.nodeId} has freed the responses`, isFree, 20 * unreadMsMax);
      }
    } finally {
      for (const socket of sockets) socket.destroy();
    }
  });
});

describe("the gRPC port of a data node", { timeout: patienceMs }, () => {
  const place = { index_name: "dense", doc_id: "0" };
  const ofShard = dataMessages.SearchRequest.serialize(place);
  const ofDocument = dataMessages.GetDocumentRequest.serialize(place);
  const largestCount = 15 * 2 ** 20;
  const repeated = (hex: string, bytes = largestCount): Buffer => Buffer.alloc(bytes, hex, "hex");
  /** Returns IndexDocument with one list, given the encoding of an element. */
  const withList = (hex: string): Buffer[] => [
    ofDocument,
    [structTags.listValue, structTags.entryValue, structTags.member, 0x22].reduce(
      (inner, tag) => Buffer.concat([fieldHead(tag, inner.length), inner]),
      repeated(hex),
    ),
  ];

  beforeAll(async () => {
    const node = cluster.node(0);
    const index = { settings: { number_of_replicas: 0 }, mappings: { dynamic: false } };
    const source = { a: Array(2_000_000).fill(0) };
    for (const path of ["", "/_doc/0", "/_doc/1", "/_doc/2"]) {
      const request = { method: "PUT", path: `/dense${path}`, body: path === "" ? index : source };
      expect((await sendTo(node, request)).status).toBeOneOf([200, 201]);
    }
  }, patienceMs);

  it.each([
    ["GetDocument", "the densest document", "OK", () => [ofDocument]],
    [
      "Search",
      "the densest documents",
      "OK",
      () => [dataMessages.SearchRequest.serialize({ ...place, size: 3 })],
    ],
    [
      "Search",
      "millions of empty sort keys",
      "INVALID_ARGUMENT",
      () => [ofShard, repeated("3200")],
    ],
    ["Count", "millions of names", "INVALID_ARGUMENT", () => [repeated("0a0161"), ofShard]],
    ["Search", "millions of sort keys", "INVALID_ARGUMENT", () => [ofShard, repeated("320161")]],
    [
      "BulkIndex",
      "the most invalid items",
      "OK",
      () => [ofShard, repeated("1a00", 2 * bulkItemsMax)],
    ],
    [
      "BulkIndex",
      "millions of invalid items",
      "INVALID_ARGUMENT",
      () => [ofShard, repeated("1a00")],
    ],
    ["IndexDocument", "millions of nulls", "INVALID_ARGUMENT", () => withList("0a00")],
    ["IndexDocument", "millions of objects", "INVALID_ARGUMENT", () => withList("0a022a00")],
  ])("responds to %s with %s within its memory", async (method, _, expected, parts) => {
    const request = Buffer.concat(parts());
    for (const node of cluster.nodes.slice(0, 2)) {
      const calls = Array.from({ length: 3 }, () => callWithBytes(node, method, request));
      const results = (await Promise.all(calls)).filter((one) => one !== "RESOURCE_EXHAUSTED");
      expect([...new Set(results)]).toEqual([expected]);
    }
  });
});
