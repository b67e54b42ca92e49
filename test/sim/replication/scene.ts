/** The cluster of a run in the mode `documents`, and what the run has seen. */
import { assertDefined } from "../../../src/common/base/assert.js";
import { MasterError } from "../../../src/common/base/errors.js";
import type { Request, Response } from "../../../src/node/library/replication/messages.js";
import type { Command } from "../../../src/master/state/commands.js";
import type { IndexRecord } from "../../../src/common/model/model.js";
import type { DevNodeCluster } from "../../support/devnode/dev-node-cluster.js";
import { LibraryNode } from "../../support/node-library/library-node.js";
import { ControllerRun } from "../controller-run.js";
import type { DocumentsConfig } from "./config.js";
import { watchNodes } from "./node-events.js";

export const indexName = "books";

export class Scene extends ControllerRun<DocumentsConfig> {
  readonly nodes: readonly LibraryNode[];
  faultsCount = 0;
  hasOldDisk = false;
  /** No fault starts before this time. */
  quietUntilMs = 0;
  lastFaultEndMs = 0;
  /** Receives the version in each call of the leader to a node. */
  onLeaderVersion: ((version: number) => void) | undefined;
  /** Receives each write that a primary has committed. */
  onAcknowledged: ((node: LibraryNode, request: Request<"Write">) => void) | undefined;
  #processesCount = 0;

  constructor(cluster: DevNodeCluster, config: DocumentsConfig, nodePrefix = "n") {
    super(cluster, config);
    const watching = watchNodes(this);
    const onResponse: typeof watching.onResponse = (node, method, request, response) => {
      if (method === "GetNodeStats" && "cluster_version" in request) {
        this.onLeaderVersion?.(Number(request.cluster_version));
      }
      if (method === "Write" && (response as Response<"Write">).refusal === "REFUSAL_NONE") {
        this.onAcknowledged?.(node, request as Request<"Write">);
      }
      watching.onResponse?.(node, method, request, response);
    };
    const options = { ...config, ...watching, onResponse };
    this.nodes = Array.from(
      { length: config.nodesCount },
      (_, at) => new LibraryNode(cluster, { ...options, nodeId: `${nodePrefix}${at + 1}` }),
    );
  }

  get index(): IndexRecord {
    return assertDefined(this.state.indices.get(indexName), "the index exists");
  }

  /** A primary would take the writes of two routers with the same UUID for repetitions. */
  newProcessUuid(): string {
    this.#processesCount += 1;
    return `q${this.#processesCount}`;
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
    try {
      return (await this.cluster.plane.propose(command, options)).result.ok;
    } catch (error) {
      // The plane also throws if the command breaks an invariant of the state.
      if (!(error instanceof MasterError)) this.findings.add("invariant", String(error));
      return false;
    }
  }
}
