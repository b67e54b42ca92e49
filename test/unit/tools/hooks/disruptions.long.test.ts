/** More random evictions. Faster: disruptions.slow.test.ts. */
import { seedRange } from "../../../support/seed-range.js";
import { describeRandomEvictions } from "./disruptions.suite.js";

describeRandomEvictions(seedRange(7, 200));
