/** Compares the election timeouts over 200 seeds. Faster: slow-links.slow.test.ts. */
import { describeSlowLinks } from "./slow-links.suite.js";

describeSlowLinks(200);
