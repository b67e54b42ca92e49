/** More random histories. Faster: histories.test.ts, histories.slow.test.ts. */
import { seedRange } from "../../../support/seed-range.js";
import { describeHistories } from "./histories.suite.js";

describeHistories(seedRange(12, 399));
