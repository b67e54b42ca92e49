/** More random exchanges of events. Faster: event-journal.test.ts. */
import { seedRange } from "../../../support/seed-range.js";
import { describeExchanges } from "./event-journal.suite.js";

describeExchanges(seedRange(5, 199));
