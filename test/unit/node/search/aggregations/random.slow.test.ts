/** The numbers of shards that random.test.ts omits. */
import { describePlainScans } from "./random.suite.js";

describePlainScans([1, 2, 4, 5]);
