import { describeNodeOperations } from "./node-operations.suite.js";

describeNodeOperations(1);
