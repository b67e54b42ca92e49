/**
 * One shard with a copy on each of several simulated data nodes, and a client that writes to it.
 * The nodes run src/node/library in virtual time, so a test controls the exact order of events.
 */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import type { Documents, Operation, Outcome } from "../../../src/node/library/documents.js";
import { defaultTuning, type Tuning } from "../../../src/node/library/replication/limits.js";
import type { ImagePart, Response } from "../../../src/node/library/replication/messages.js";
import { Router } from "../../../src/node/library/routing/router.js";
import { primaryOf } from "../../../src/common/model/model.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { DevNodeCluster } from "../devnode/dev-node-cluster.js";
import { settledProbe } from "../virtual-clock.js";
import {
  LibraryNode,
  type LibraryNodeOptions,
  type Format2Options,
  type SnapshotOptions,
} from "./library-node.js";
import { documentLinesOf } from "./memory-engine.js";
import { linksOver, routingIn } from "./simulated-links.js";

interface Features {
  readonly format2?: Format2Options;
  readonly snapshots?: SnapshotOptions;
  readonly featureVersion?: number;
}

export class ScriptedShard {
  readonly cluster: DevNodeCluster;
  readonly nodes: readonly LibraryNode[];
  /** Routes each read and write to the primary. */
  readonly client: Documents;
  /** Total numbers of log entries and documents that recovering copies have fetched. */
  readonly fetched: { entriesCount: number; documentsCount: number } = {
    entriesCount: 0,
    documentsCount: 0,
  };

  /** The parts of images that they have fetched. */
  readonly imageParts: ImagePart[] = [];

  private constructor(cluster: DevNodeCluster, nodesCount: number, tuning: Tuning) {
    this.cluster = cluster;
    const onResponse: LibraryNodeOptions["onResponse"] = (_node, method, _request, response) => {
      if (method !== "Fetch") return;
      this.fetched.entriesCount += (response as Response<"Fetch">).entries.length;
      this.fetched.documentsCount += (response as Response<"Fetch">).documents.length;
      const { image } = response as Response<"Fetch">;
      if (image !== null) this.imageParts.push(image);
    };
    const options = { tuning, diskMsMax: 1, onResponse };
    this.nodes = Array.from({ length: nodesCount }, () => new LibraryNode(cluster, options));
    this.client = clientOf(cluster, tuning);
  }

  /** Starts a cluster with the index `books`, and waits until each node has a started copy. */
  static async open(
    nodesCount: number,
    tuning: Partial<Tuning> = {},
    { format2, snapshots, featureVersion = featureVersionMax }: Features = {},
  ): Promise<ScriptedShard> {
    // Seed 1 and no nodes, because the constructor adds `LibraryNode`s.
    const cluster = await DevNodeCluster.withNodes(1, 0);
    await cluster.propose({ kind: "cluster.upgrade", featureVersion });
    const shard = new ScriptedShard(cluster, nodesCount, { ...defaultTuning, ...tuning });
    for (const node of shard.nodes) {
      node.format2 = format2;
      node.snapshots = snapshots;
      shard.start(node);
    }
    await cluster.clock.advance(1000); // Lets the nodes register.
    await cluster.createIndex("books", 1, nodesCount - 1);
    await shard.untilAllStarted();
    return shard;
  }

  get primary(): LibraryNode {
    const nodeId = primaryOf(this.cluster.shard("books"))?.nodeId;
    const primary = this.nodes.find((node) => node.nodeId === nodeId);
    return assertDefined(primary, "there is a primary");
  }

  get replica(): LibraryNode {
    const replica = this.nodes.find((node) => node !== this.primary);
    return assertDefined(replica, "there is a replica");
  }

  /** Starts a node in the background. An error fails the test run as an unhandled rejection. */
  start(node: LibraryNode): void {
    node.start().catch((error: unknown) => {
      throw error;
    });
  }

  /** Advances the virtual time until the condition holds. */
  async until(condition: () => boolean): Promise<void> {
    const isInTime = await this.cluster.clock.advanceUntil(condition, 300_000);
    assert(isInTime, `the condition holds within 300 s: ${String(condition)}`);
  }

  untilAllStarted(): Promise<void> {
    return this.until(() => this.cluster.isComplete("books"));
  }

  /** Advances the virtual time until the promise settles. */
  async resultOf<Result>(promise: Promise<Result>): Promise<Result> {
    await this.until(settledProbe(promise));
    return promise;
  }

  write(operations: readonly Operation[]): Promise<Outcome[]> {
    return this.resultOf(this.client.write("books", operations));
  }

  /** Writes documents of 100 bytes each. `fill(0, 3)` writes d0, d1 and d2. */
  fill(start: number, end: number): Promise<Outcome[]> {
    const source = Buffer.alloc(100, "x");
    const ids = Array.from({ length: end - start }, (_, offset) => `d${start + offset}`);
    return this.write(ids.map((id) => ({ action: "index", id, source })));
  }

  /** Returns one line of text for each document in the node's copy, sorted by ID. */
  async contentOn(node: LibraryNode): Promise<string[]> {
    const { log } = assertDefined(node.copies[0], "the node has a copy");
    const allDocuments = log.use((store) => store.scan("", Infinity)); // No start ID or limit.
    return documentLinesOf(await this.resultOf(allDocuments));
  }
}

export function clientOf(cluster: DevNodeCluster, tuning: Tuning): Documents {
  const { clock, plane } = cluster;
  const routerDeps = {
    routing: routingIn(() => plane.fixture.state),
    links: linksOver(cluster.networkOf("client"), clock),
    clock,
    stopping: new AbortController().signal,
    engine: { kind: "memory-1" },
  };
  return new Router(routerDeps, "client", tuning.batchBytesTarget);
}
