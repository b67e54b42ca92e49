/**
 * The warning in 20 clusters. Faster: loss-forecast.slow.test.ts,
 * unit/node/devnode/simulated-loss-warning.
 */
import { seedRange } from "../../../../support/seed-range.js";
import { describeFalseAlarms, describeGrowth } from "./loss-forecast.suite.js";

// Each test allows one outlier among all clusters, so the seeds start at 1 again.
const seeds = seedRange(1, 20);

describeGrowth(seeds);
describeFalseAlarms(seeds);
