/** More random patterns. Faster: patterns.test.ts, patterns.slow.test.ts. */
import { describeRandomPatterns } from "./patterns.suite.js";

describeRandomPatterns(10_000);
