/**
 * The cluster that the programs use: two processes of quidditch-node. With `OPENSEARCH=URL`, it is a
 * real OpenSearch, which must have no indices.
 */
import { afterAll, beforeAll, expect } from "vitest";

import { send } from "../../support/node/http-requests.js";
import { ProcessCluster } from "../../support/process-cluster.js";

export interface Target {
  readonly url: () => string;
  /** Sends a request that must succeed. `route` is a method and a path. */
  readonly call: <Body = unknown>(route: string, body?: unknown) => Promise<Body>;
}

export interface Found {
  readonly hits: {
    readonly hits: readonly {
      readonly _id: string;
      readonly _source: Readonly<Record<string, unknown>>;
    }[];
  };
}

/** Runs the cluster during the tests of the calling file. */
export function useTarget(): Target {
  const realUrl = globalThis.process.env["OPENSEARCH"];
  let cluster: ProcessCluster | undefined;
  beforeAll(async () => {
    if (realUrl === undefined) cluster = await ProcessCluster.start(1, 2);
  });
  afterAll(() => cluster?.close());

  const url = (): string => cluster?.node().url ?? realUrl ?? "";
  const call = async <Body>(route: string, body?: unknown): Promise<Body> => {
    const response = await send<Body>({ url: url() }, route, body);
    expect(response.status, `${route}: ${JSON.stringify(response.body)}`).toBe(200);
    return response.body;
  };
  return { url, call };
}
