/**
 * The cluster that the programs use: two processes of quidditch-node. With `OPENSEARCH=URL`, it is a
 * real OpenSearch, which must have no indices.
 */
import { afterAll, beforeAll, expect, onTestFinished } from "vitest";

import { send } from "../../support/node/http-requests.js";
import { ProcessCluster } from "../../support/process-cluster.js";
import { eventually } from "../../support/processes.js";

export interface Target {
  readonly url: () => string;
  /** URLs of all data nodes. */
  readonly urls: () => readonly string[];
  /** Sends a request that must succeed. `route` is a method and a path. */
  readonly call: <Body = unknown>(route: string, body?: unknown) => Promise<Body>;
  /** Sets a cluster setting until the test ends, and waits until `GET /` reports `version`. */
  readonly reportVersion: (version: keyof typeof versionSettings) => Promise<void>;
}

export interface Found {
  readonly hits: {
    readonly hits: readonly {
      readonly _id: string;
      readonly _source: Readonly<Record<string, unknown>>;
    }[];
  };
}

const realUrl = globalThis.process.env["OPENSEARCH"];
export const isRealOpenSearch: boolean = realUrl !== undefined;

const versionSettings = {
  "7.10.2": ["compatibility.override_main_response_version", true],
  "2.19.0": ["cluster.reported_version", "2.19.0"],
} as const;

/** Runs the cluster during the tests of the calling file. */
export function useTarget(): Target {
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
  const urls = (): string[] => cluster?.nodes.map((node) => node.url) ?? [url()];
  const reportVersion: Target["reportVersion"] = async (version) => {
    // OpenSearch 2.19 lacks this setting, and does not need it.
    if (isRealOpenSearch && version === "2.19.0") return;
    const [name, value] = versionSettings[version];
    await call("PUT /_cluster/settings", { persistent: { [name]: value } });
    onTestFinished(async () => {
      await call("PUT /_cluster/settings", { persistent: { [name]: null } });
    });
    await eventually(`the version is ${version}`, async () => {
      expect(await call("GET /")).toMatchObject({ version: { number: version } });
      return true;
    });
  };
  return { url, urls, call, reportVersion };
}
