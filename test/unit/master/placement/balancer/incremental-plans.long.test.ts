/** More random histories. Faster: incremental-plans.slow.test.ts. */
import { seedRange } from "../../../../support/seed-range.js";
import { describeHistories } from "./incremental-plans.suite.js";

describeHistories(seedRange(121, 4_000));
