/** The cluster of a run in the mode `documents`, and what the run has seen. */
import { assertDefined } from "../../../src/base/assert.js";
import type { LogFields, Logger } from "../../../src/base/log.js";
import { pause } from "../../../src/host/pause.js";
import type { Request, Response } from "../../../src/node-library/replication/messages.js";
import type { Command } from "../../../src/state/commands.js";
import type { ClusterState, IndexRecord } from "../../../src/state/model.js";
import type { SimulatedCluster } from "../../support/devnode/simulated-cluster.js";
import { LibraryNode } from "../../support/node-library/library-node.js";
import { Coverage, Findings } from "../violation.js";
import type { DocumentsConfig } from "./config.js";

export const indexName = "books";

export class Scene {
  readonly cluster: SimulatedCluster;
  readonly config: DocumentsConfig;
  readonly nodes: readonly LibraryNode[];
  readonly findings: Findings;
  readonly coverage: Coverage = new Coverage();
  readonly timeline: string[] = [];
  /** By name of an event: runs once, at its next occurrence on any node. */
  readonly traps: Map<string, (node: LibraryNode) => void> = new Map();
  faultsCount = 0;
  /** No fault starts before this time. */
  quietUntilMs = 0;
  lastFaultEndMs = 0;

  constructor(cluster: SimulatedCluster, config: DocumentsConfig) {
    this.cluster = cluster;
    this.config = config;
    this.findings = new Findings(
      () => this.nowMs,
      () => undefined,
    );
    const options = { ...config, logger: this.#loggerOf(""), onAnswer: this.#onAnswer.bind(this) };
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

  #onAnswer(node: LibraryNode, method: string, request: object, response: object): void {
    const event = eventOf(method, request, response);
    if (event === undefined) return;
    this.coverage.count(event);
    if (!event.startsWith("recovery: ")) this.note(`  ${node.nodeId}: ${event}`);
    const trap = this.traps.get(event);
    this.traps.delete(event);
    trap?.(node);
  }

  #loggerOf(nodeId: string): Logger {
    const log = ({ event, why }: LogFields): void => {
      const text = typeof why === "string" ? why : "";
      this.coverage.count(`log: ${event}`);
      this.note(`  ${nodeId}: ${event} ${text}`);
      // The library reports the failed assertion of a copy like an error of its disk.
      const isExpected = /no space left|checksum is wrong|copy was closed/.test(text);
      if (event === "shard-failed" && !isExpected) this.findings.add("copies", text);
      if (/assert/i.test(text)) this.findings.add("crash", text);
    };
    const child = (fields: Readonly<Record<string, unknown>>): Logger =>
      this.#loggerOf(String(fields["node"]));
    return { debug: () => undefined, info: log, warn: log, error: log, child };
  }
}

function eventOf(method: string, request: object, response: object): string | undefined {
  if (method === "Append") {
    const { state } = response as Response<"Append">;
    if (state !== "STATE_FOLLOWS") return `append: ${state}`;
    return (request as Request<"Append">).repair === null ? undefined : "append: repaired";
  }
  if (method === "Write") {
    const isServed = (response as Response<"Write">).refusal === "REFUSAL_NONE";
    return isServed && (request as Request<"Write">).is_retry ? "write: repeated" : undefined;
  }
  if (method !== "Fetch") return method === "Join" ? "joined" : undefined;
  const { repair, documents } = response as Response<"Fetch">;
  if (repair !== null) return "recovery: repair";
  return documents.length > 0 ? "recovery: snapshot" : "recovery: entries";
}
