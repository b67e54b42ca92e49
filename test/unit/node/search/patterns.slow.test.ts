/** More random patterns than in patterns.test.ts. */
import { describeRandomPatterns } from "./patterns.suite.js";

describeRandomPatterns(1000);
