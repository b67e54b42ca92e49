/** Continues the seeds of histories.test.ts. */
import { seedRange } from "../../../support/seed-range.js";
import { describeHistories } from "./histories.suite.js";

describeHistories(seedRange(1, 11));
