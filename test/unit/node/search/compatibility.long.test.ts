/** More random requests. Faster: compatibility.slow.test.ts. */
import { seedRange } from "../../../support/seed-range.js";
import { describeRandomRequests } from "./compatibility.suite.js";

describeRandomRequests(seedRange(8, 61));
