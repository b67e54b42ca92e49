/** Transient faults on 100 data nodes for an hour. Faster: promotion.slow.test.ts. */
import { describeTransientFaults } from "./promotion.suite.js";

describeTransientFaults(100, 60);
