/** More seeds for each scenario. Faster: scenarios.slow.test.ts. */
import { describeScenarios } from "./scenarios.suite.js";

describeScenarios([2, 3]);
