/** A master responds like OpenSearch, whose responses are recorded. */
import { readFileSync } from "node:fs";

import { afterAll, beforeAll, describe, expect, it } from "vitest";

import { openSearchPaths } from "../../src/master/api/opensearch/opensearch-paths.js";
import {
  differencesAt,
  startComparedCluster,
  type ComparedCluster,
} from "../compatibility/opensearch/compared-cluster.js";
import { requestLines } from "../compatibility/opensearch/documents/transcript.js";
import { recordedResponses } from "../compatibility/opensearch/recording.js";
import { requestsOf, titleOf, topics } from "../compatibility/opensearch/requests.js";

/** Differences by design. More of them would break more clients than they help. */
const differencesCountMax = 15;

let cluster: ComparedCluster;

beforeAll(async () => {
  cluster = await startComparedCluster();
}, 60_000);

afterAll(() => cluster.close());

describe("the REST API of a master", () => {
  it.each(topics())(
    "matches OpenSearch's recorded responses to the '%s' group of requests",
    async (topic) => {
      const requests = requestsOf(topic);
      const found: string[] = [];
      for (const [position, real] of recordedResponses(topic, requests).entries()) {
        const request = requests[position];
        if (request === undefined) continue;
        const rows = await differencesAt(cluster.url, request, real);
        if (request.differs !== undefined) continue;
        if (rows.length > 0) found.push([titleOf(request), ...rows].join("\n  "));
      }
      expect(found).toEqual([]);
    },
    120_000,
  );
});

it("docs/rest.md lists all intended differences from OpenSearch's responses (at most 15)", () => {
  const page = readFileSync(new URL("../../docs/rest.md", import.meta.url), "utf8");
  const reasons = topics().flatMap((topic) =>
    requestsOf(topic).flatMap(({ differs }) => differs ?? []),
  );
  expect(reasons.filter((reason) => !page.includes(reason))).toEqual([]);
  expect(reasons.length).toBeLessThanOrEqual(differencesCountMax);
});

it("no recorded index name depends on the day of the recording", () => {
  const datedNames = topics().flatMap((topic) => {
    const requests = requestsOf(topic);
    const sent = JSON.stringify(requests);
    return recordedResponses(topic, requests)
      .flatMap(({ text }) => text.match(/(?<=")[a-z]+-20\d\d\b/g) ?? [])
      .filter((name) => !sent.includes(name));
  });
  expect(datedNames).toEqual([]);
});

it("every REST route that a master shares with OpenSearch has a recorded test request", async () => {
  const response = await fetch(`${cluster.url}/_openapi.json`);
  const { paths } = (await response.json()) as { readonly paths: Record<string, object> };
  const lines = [
    ...requestLines("requests-snapshots.txt"),
    ...requestLines("requests-streams.txt"),
  ];
  const ofNodes = lines.map((line) => {
    const [method = "", path = ""] = line.split(" ");
    return { method, path };
  });
  const requests = [...topics().flatMap(requestsOf), ...ofNodes];
  const shared = Object.entries(paths).filter(([path]) =>
    openSearchPaths.has(path.replace(/\{\w+\}/g, ":")),
  );
  expect(shared.length).toBeGreaterThan(50);
  const missing = shared.flatMap(([path, methods]) => {
    const pattern = new RegExp(`^${path.replace(/\{[^}]+\}/g, "[^/?]+")}/?(\\?|$)`);
    return Object.keys(methods)
      .map((method) => method.toUpperCase())
      .filter((method) => !requests.some((one) => one.method === method && pattern.test(one.path)))
      .map((method) => `${method} ${path}`);
  });
  expect(missing).toEqual([]);
});
