/** Gives each node a real watch, barrier and store of mappings, over three masters that lag. */
import { status } from "@grpc/grpc-js";

import { assertDefined } from "../../../../src/common/base/assert.js";
import type { Random } from "../../../../src/common/base/random.js";
import { CallError } from "../../../../src/node/library/call-error.js";
import type { CallLimits } from "../../../../src/node/library/network/calls.js";
import { Masters } from "../../../../src/node/library/network/masters.js";
import type {
  ReplicationLinks,
  Request,
} from "../../../../src/node/library/replication/messages.js";
import { withCurrentIndex } from "../../../../src/node/library/routing/current-index.js";
import { Router } from "../../../../src/node/library/routing/router.js";
import { StateBarrier } from "../../../../src/node/library/routing/state-barrier.js";
import { StateWatch, type Watch } from "../../../../src/node/library/routing/state-watch.js";
import type { ChangeDeps } from "../../../../src/node/server/changes/query-change.js";
import { Mappings } from "../../../../src/node/server/cluster/mappings.js";
import { IndexNames } from "../../../../src/node/server/requests/index-names.js";
import { MemoryBudget } from "../../../../src/node/server/requests/memory-budget.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { limitedCall } from "../../../support/limited-call.js";
import type { LibraryNode } from "../../../support/node-library/library-node.js";
import { MasterFront } from "../../../support/node-library/master-front.js";
import { linksOver } from "../../../support/node-library/simulated-links.js";
import { between } from "../../seeded.js";
import type { Scene } from "../scene.js";

export interface NodeState {
  readonly node: LibraryNode;
  readonly fronts: readonly MasterFront[];
  readonly masters: Masters<MasterFront>;
  readonly watch: StateWatch;
  readonly barrier: StateBarrier;
  readonly mappings: Mappings;
}

export class NodeStates {
  readonly all: readonly NodeState[];
  readonly #scene: Scene;
  readonly #stopping = new AbortController();

  constructor(scene: Scene, random: Random) {
    this.#scene = scene;
    this.all = scene.nodes.map((node) => this.#start(node, random));
  }

  /** The faults of the network treat it like the first client. */
  coordinatorOn({ watch: { view }, barrier }: NodeState): ChangeDeps {
    const { cluster, config } = this.#scene;
    const { clock } = cluster;
    const deps = {
      routing: view,
      untilCurrent: () => barrier.untilCurrent(),
      links: this.#links(),
      clock,
      stopping: this.#stopping.signal,
      engine: { kind: "memory-1" },
    };
    const router = new Router(deps, this.#scene.newProcessUuid(), config.tuning.batchBytesTarget);
    const names = new IndexNames({ view, barrier });
    return { view, barrier, router, clock, names, budget: new MemoryBudget() };
  }

  stop(): void {
    this.#stopping.abort();
    for (const { masters } of this.all) masters.close();
  }

  #start(node: LibraryNode, random: Random): NodeState {
    const scene = this.#scene;
    const { clock } = scene.cluster;
    const stopping = this.#stopping.signal;
    const fronts = Array.from({ length: 3 }, () => new MasterFront(clock));
    for (const front of fronts) {
      front.roundTripMs = between(random, 20, 200);
      front.response = () => ({ version: scene.state.version });
    }
    const masters = new Masters(fronts, clock);
    const watch = new StateWatch(clock);
    const events: Watch = (request, signal) =>
      masters.current.watch(request.from_version, () => scene.state, signal);
    scene.run("watch", () => watch.follow(events, silentLogger, stopping, masters));
    const peers = { awaitVersion: this.#awaitVersion.bind(this) };
    const fence = { record: { clusterUuid: "" } };
    const deps = { nodeId: node.nodeId, watch, fence, masters, peers, stopping };
    const barrier = new StateBarrier(deps as never);
    const storedIndex = (_: string, version: number): Promise<object> =>
      Promise.resolve({ version, mapping_json: "{}" });
    const copies = { ofIndex: () => [], storedIndex };
    const mappings = new Mappings({ view: watch.view, barrier, copies } as never, clock);
    return { node, fronts, masters, watch, barrier, mappings };
  }

  #at(address: string): NodeState {
    const found = this.all.find(({ node }) => node.address === address);
    return assertDefined(found, "a node has the address");
  }

  #awaitVersion(address: string, version: number, limits: CallLimits): Promise<unknown> {
    const { node, watch } = this.#at(address);
    return limitedCall(this.#scene.cluster.clock, limits, async () => {
      if (node.isUp && (await watch.awaitVersion(version))) return {};
      throw new CallError(status.UNAVAILABLE, "the node lacks the version");
    });
  }

  /** Each search passes the checks that the receiver makes before it calls its engine. */
  #links(): ReplicationLinks {
    const { cluster } = this.#scene;
    const links = linksOver(cluster.networkOf("c1"), cluster.clock);
    const call: ReplicationLinks["call"] = (address, method, request, limits) => {
      if (method !== "Search") return links.call(address, method, request, limits);
      const state = this.#at(address);
      const Search = async (search: Request<"Search">): Promise<unknown> => {
        await this.#checkMapping(state, search);
        return links.call(address, method, request, limits);
      };
      const calls = withCurrentIndex({ Search } as never, state.watch, state.node);
      return limitedCall(cluster.clock, limits, () => calls.Search(request as never)) as never;
    };
    return { ...links, call };
  }

  async #checkMapping(state: NodeState, { target }: Request<"Search">): Promise<void> {
    const { findings, coverage } = this.#scene;
    const uuid = target?.index_uuid ?? "";
    const name = state.node.find(uuid, target?.shard_id ?? 0)?.record.indexName;
    const index = state.watch.view.indices.values().find((one) => one.uuid === uuid);
    if (name === undefined || index === undefined) return;
    if (name !== index.name) coverage.count("search of a copy with a former name");
    await state.mappings.of({ name, uuid }).catch((error: unknown) => {
      findings.add("mapping", `${state.node.nodeId} knows ${index.name}, but: ${String(error)}`);
    });
  }
}
