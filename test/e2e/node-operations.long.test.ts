/** Three drains and three rolling restarts. Faster: node-operations.slow.test.ts. */
import { describeNodeOperations } from "./node-operations.suite.js";

describeNodeOperations(3);
