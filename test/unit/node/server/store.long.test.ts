/** More bit flips. Faster: store.slow.test.ts. */
import { describeBitFlips } from "./store.suite.js";

describeBitFlips(3000);
