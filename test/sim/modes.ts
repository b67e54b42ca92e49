/** The modes of the simulator by name. */
import { chartMode } from "./chart/releases.js";
import { drawConfig } from "./config.js";
import { requiredOfLostMasters, requiredOfRaft } from "./coverage.js";
import { drawKubernetesConfig } from "./kubernetes/config.js";
import { requiredOfKubernetes } from "./kubernetes/coverage.js";
import { simulateKubernetes } from "./kubernetes/simulation.js";
import { lifecycleMode } from "./lifecycle/simulation.js";
import { drawLostMastersConfig, drawLostMastersPlan } from "./lost-masters/config.js";
import type { ModeName, SimMode } from "./mode.js";
import { disasterMode } from "./disaster/parts.js";
import { moveParts } from "./move/parts.js";
import { modeOf } from "./site/simulation.js";
import { systemMode } from "./system/simulation.js";
import { documentsMode } from "./replication/simulation.js";
import { snapshotsMode } from "./snapshots/simulation.js";
import { drawPlan, drawRaftPlan } from "./plan.js";
import { simulate, simulateLosses } from "./simulation.js";

export const modes: Readonly<Record<ModeName, SimMode>> = {
  raft: {
    name: "raft",
    simulate,
    required: requiredOfRaft,
    largeSeedsCount: 400,
    draw: (seed) => {
      const config = drawConfig(seed);
      return { config, plan: drawRaftPlan(seed, config) };
    },
  },
  "lost-masters": {
    name: "lost-masters",
    simulate: simulateLosses,
    required: requiredOfLostMasters,
    largeSeedsCount: 200,
    draw: (seed) => {
      const config = drawLostMastersConfig(seed);
      return { config, plan: drawLostMastersPlan(seed, config) };
    },
  },
  kubernetes: {
    name: "kubernetes",
    simulate: simulateKubernetes,
    required: requiredOfKubernetes,
    largeSeedsCount: 200,
    draw: (seed) => {
      const config = drawKubernetesConfig(seed);
      return { config, plan: drawPlan(seed, config) };
    },
  },
  move: modeOf("move", moveParts),
  disaster: disasterMode,
  chart: chartMode,
  system: systemMode,
  documents: documentsMode,
  snapshots: snapshotsMode,
  lifecycle: lifecycleMode,
};
