/** Loads all Debian packages into the demo cluster. Faster: demo.slow.test.ts. */
import { describeLoad } from "./demo.suite.js";

describeLoad({ isFullSize: true });
