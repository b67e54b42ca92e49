/** The scripted runs with lost masters pass all checks of the simulator. */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../src/common/base/assert.js";
import { type Scenario, scenarios, simulateScenario } from "./lost-masters/scenarios.js";
import type { Script } from "./lost-masters/stage.js";
import { describeScenarios } from "./scenarios.suite.js";

describeScenarios([0, 1]);

describe("a simulated Raft membership scenario", () => {
  const first: Scenario = assertDefined(scenarios[0], "there are scenarios");
  it.each<readonly [string, Script]>([
    ["an unexpected membership change happens", (stage) => stage.becomes(10_000, "134 | 2x")],
    ["the expected membership change comes too late", (stage) => stage.becomes(1000, "124 | 3x")],
    ["the membership differs from the expected one", (stage) => stage.stays(10_000, "124 | 3x")],
  ])("fails if %s", async (_, step) => {
    const script: Script = (stage) => {
      stage.stop(3);
      return step(stage);
    };
    const { violation } = await simulateScenario(0, { ...first, script });
    expect(violation?.checker).toBe("script");
  });
});
