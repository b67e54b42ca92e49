/** Loads all Debian packages into the demo cluster. Faster: demo.push.test.ts. */
import { describeLoad } from "./demo.suite.js";

describeLoad({ isFullSize: true });
