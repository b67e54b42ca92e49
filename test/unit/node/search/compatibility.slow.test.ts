import { seedRange } from "../../../support/seed-range.js";
import { describeRandomRequests } from "./compatibility.suite.js";

describeRandomRequests(seedRange(2, 7));
