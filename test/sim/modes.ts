/** The modes of the simulator by name. */
import { chartMode } from "./chart/releases.js";
import { requiredOfLostMasters } from "./coverage.js";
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
import { drawPlan } from "./plan.js";
import { simulateLosses } from "./simulation.js";
import { raftMode } from "./bad-days/bad-days.js";

export const modes: Readonly<Record<ModeName, SimMode>> = {
  raft: raftMode,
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
