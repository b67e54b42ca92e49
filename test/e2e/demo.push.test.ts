/** The cluster of `npm start` keeps the documents of OpenSearch's clients when a node is lost. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";

import { planWithFreePorts, RunningDemo } from "../support/running-demo.js";
import { describeLoad, foundLine, patienceMs } from "./demo.suite.js";

describeLoad({ isFullSize: false });

describe("the demo cluster", () => {
  it(
    "stores and finds documents with TLS",
    async () => {
      const demo = new RunningDemo(await planWithFreePorts(1, 1), ["--once", "--tls"]);
      expect(await demo.exitStatus, demo.output).toBe(0);
      expect(demo.output).toContain(foundLine);
    },
    patienceMs,
  );

  it(
    "keeps running the legacy data node (quidditch-devnode) if an earlier release set up the demo",
    async () => {
      const plan = await planWithFreePorts(1, 1);
      const nodes = plan.nodes.map(({ id, grpcPort }) => ({ id, grpcPort }));
      const demo = new RunningDemo({ ...plan, nodes }, ["--once"]);
      expect(await demo.exitStatus, demo.output).toBe(0);
      expect(demo.output).toMatch(/from quidditch-devnode.*to switch to quidditch-node/);
      const has = (name: string): boolean => existsSync(join(demo.directory, "n1", name));
      // config/docker-compose.yml recognizes such a directory by these names.
      expect([has("shards"), has("data-node.json")]).toEqual([true, false]);
    },
    patienceMs,
  );
});
