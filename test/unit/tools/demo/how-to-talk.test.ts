/** Tests the commands that the demo suggests. */
import { describe, expect, it } from "vitest";

import { exampleCommands } from "../../../../src/tools/demo/cluster-view.js";
import type { DemoPlan } from "../../../../src/tools/demo/plan.js";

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

describe("the demo's list of example commands", () => {
  it("starts with the URLs of both pages, so that they are visible on a short terminal", () => {
    expect(exampleCommands(plan, "127.0.0.1")[0]).toContain("http://127.0.0.1:9200/_ui/");
    expect(exampleCommands(plan, "127.0.0.1")[1]).toContain("http://127.0.0.1:9400/");
  });

  it("includes a document search only if the data nodes have an HTTP port", () => {
    expect(exampleCommands(plan, "127.0.0.1")[2]).toContain("http://127.0.0.1:9200/demo/_search");
    const older = { ...plan, nodes: [{ id: "n1", grpcPort: 9303 }] };
    expect(exampleCommands(older, "127.0.0.1").join()).not.toMatch(/_search|_ui|documents/);
  });

  it("has no line longer than 80 columns", () => {
    expect(exampleCommands(plan, "127.0.0.1").filter((line) => line.length > 80)).toEqual([]);
  });
});
