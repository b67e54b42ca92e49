import { describeNodeFaults } from "./node-faults.suite.js";

describeNodeFaults({ crashPoints: [2], restartsAfterFullDisk: true });
