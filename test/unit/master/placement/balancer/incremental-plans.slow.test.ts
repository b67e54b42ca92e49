import { seedRange } from "../../../../support/seed-range.js";
import { describeHistories } from "./incremental-plans.suite.js";

describeHistories(seedRange(1, 120));
