/** More random input. Faster: queries.test.ts, queries.slow.test.ts. */
import { describeRandomInput } from "./queries.suite.js";

describeRandomInput(10_000);
