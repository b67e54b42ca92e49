import { seedRange } from "../../../../support/seed-range.js";
import { describeFalseAlarms } from "./loss-forecast.suite.js";

describeFalseAlarms(seedRange(1, 6));
