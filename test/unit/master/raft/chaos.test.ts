import { describeChaos } from "./chaos.suite.js";

describeChaos(40);
