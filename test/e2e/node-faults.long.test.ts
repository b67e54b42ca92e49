/** More crash points, and a full disk without a restart. Faster: node-faults.slow.test.ts. */
import { describeNodeFaults } from "./node-faults.suite.js";

describeNodeFaults({ crashPoints: [1, 2, 3, 4, 5, 6, 7, 8], restartsAfterFullDisk: false });
