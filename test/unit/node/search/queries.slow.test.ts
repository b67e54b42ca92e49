/** More random input than in queries.test.ts. */
import { describeRandomInput } from "./queries.suite.js";

describeRandomInput(1000);
