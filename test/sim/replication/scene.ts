/** The cluster of a run in the mode `documents`, and what the run has seen. */
import { assertDefined } from "../../../src/base/assert.js";
import { pause } from "../../../src/host/pause.js";
import type { Command } from "../../../src/state/commands.js";
import type { ClusterState, IndexRecord } from "../../../src/state/model.js";
import type { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { LibraryNode } from "../../support/node-library/library-node.js";
import { Coverage, Findings } from "../violation.js";
import type { DocumentsConfig } from "./config.js";
import { type Traps, watchNodes } from "./node-events.js";

export const indexName = "books";

export class Scene {
  readonly cluster: DevNodeCluster;
  readonly config: DocumentsConfig;
  readonly nodes: readonly LibraryNode[];
  readonly findings: Findings;
  readonly coverage: Coverage = new Coverage();
  readonly timeline: string[] = [];
  readonly traps: Traps = new Map();
  faultsCount = 0;
  /** No fault starts before this time. */
  quietUntilMs = 0;
  lastFaultEndMs = 0;

  constructor(cluster: DevNodeCluster, config: DocumentsConfig) {
    this.cluster = cluster;
    this.config = config;
    this.findings = new Findings(
      () => this.nowMs,
      () => undefined,
    );
    const options = { ...config, ...watchNodes(this) };
    this.nodes = Array.from({ length: config.nodesCount }, () => new LibraryNode(cluster, options));
  }

  get nowMs(): number {
    return this.cluster.clock.monotonicMs();
  }

  get state(): ClusterState {
    return this.cluster.plane.cluster.state;
  }

  get index(): IndexRecord {
    return assertDefined(this.state.indices.get(indexName), "the index exists");
  }

  note(text: string): void {
    this.timeline.push(`${(this.nowMs / 1000).toFixed(3)} ${text}`);
  }

  wait(ms: number): Promise<void> {
    return pause(this.cluster.clock, ms);
  }

  /** Runs in the background. An error is a violation. */
  run(name: string, work: () => Promise<unknown>): void {
    work().catch((error: unknown) => {
      this.findings.add(
        "crash",
        `${name}: ${error instanceof Error ? error.stack : String(error)}`,
      );
    });
  }

  start(node: LibraryNode): void {
    this.run(node.nodeId, () => node.start());
  }

  /** Returns false if there is no leader, or the command is rejected. */
  async propose(command: Command): Promise<boolean> {
    const options = { deadlineMs: undefined, origin: "test" };
    const answer = await this.cluster.plane.propose(command, options).catch(() => undefined);
    return answer?.result.ok === true;
  }
}
