/** Tests the commands that the demo suggests. */
import { describe, expect, it } from "vitest";

import { exampleCommands } from "../../../../src/tooling/demo/cluster-view.js";
import type { DemoPlan } from "../../../../src/tooling/demo/plan.js";

const masters = [1, 2, 3].map((number) => ({
  id: `m${String(number)}`,
  raftPort: 9290 + 10 * number,
  grpcPort: 9291 + 10 * number,
  httpPort: 9390 + 10 * number,
}));
const plan: DemoPlan = {
  mode: "raft",
  masters,
  nodes: [{ id: "n1", grpcPort: 9303, httpPort: 9200 }],
};

describe("the list of example commands", () => {
  it("starts with the dashboard, so that a short terminal also shows it", () => {
    expect(exampleCommands(plan, "127.0.0.1")[0]).toContain("http://127.0.0.1:9400/");
  });

  it("has commands for documents, unless the nodes run quidditch-devnode", () => {
    expect(exampleCommands(plan, "127.0.0.1")[1]).toContain("http://127.0.0.1:9200/demo/_search");
    const older = { ...plan, nodes: [{ id: "n1", grpcPort: 9303 }] };
    expect(exampleCommands(older, "127.0.0.1").join()).not.toMatch(/_search|documents/);
  });

  it("fits a terminal of 80 columns, which cuts longer lines", () => {
    expect(exampleCommands(plan, "127.0.0.1").filter((line) => line.length > 80)).toEqual([]);
  });
});
