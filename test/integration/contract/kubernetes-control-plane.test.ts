/** The control plane on the Kubernetes API keeps the port's contract. */
import { ModelEnvironment } from "../../support/kubernetes/environments.js";
import { controlPlaneContract } from "./control-plane.suite.js";
import { fixtureOf } from "./kubernetes-fixture.js";

controlPlaneContract("Kubernetes", (size) => fixtureOf(new ModelEnvironment(), { size }));
// With so few slots, the log fills up in each test, and slow members need snapshots.
controlPlaneContract("Kubernetes with frequent log compaction", (size) =>
  fixtureOf(new ModelEnvironment(), { size, ringSize: 8 }),
);
