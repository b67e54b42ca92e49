import { describeSlowLinks } from "./slow-links.suite.js";

describeSlowLinks(12);
