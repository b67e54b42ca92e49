/** Three masters with a large state, in which the pauses that an input causes can be measured. */
import { assert, assertDefined } from "../../../src/common/base/assert.js";
import type { MasterClient } from "../../support/master-client.js";
import { eventually } from "../../support/processes.js";
import type { Run } from "../compare.js";
import { BenchMasters } from "../bench-masters.js";
import { WillingNode } from "../willing-node.js";
import { grpcRequest } from "./grpc-methods.js";
import type { HttpRequest, Input } from "./input.js";
import {
  dataNodeName,
  dataNodesCount,
  largeStateRequests,
  scratch,
  scratchResets,
} from "./large-state.js";
import { PauseMeter } from "./pause-meter.js";
import { Sender, type Rejection } from "./sender.js";

const sendersCount = 16;
const startedWithinMs = 120_000;

export interface Attempt {
  /** Longest pause of any master. */
  readonly pauseMs: number;
  /** Error of the first request that was rejected. */
  readonly rejection: Rejection;
}

export class ProbedCluster {
  readonly masters: BenchMasters;
  readonly #meter: PauseMeter;
  readonly #sender: Sender;

  private constructor(masters: BenchMasters, meter: PauseMeter, sender: Sender) {
    this.masters = masters;
    this.#meter = meter;
    this.#sender = sender;
  }

  static async start({ lifetime, say }: Pick<Run, "lifetime" | "say">): Promise<ProbedCluster> {
    const meter = new PauseMeter(lifetime);
    const masters = await BenchMasters.start({ lifetime }, { program: meter.program });
    const leader = await masters.leader();
    const { cluster } = masters;
    const sender = new Sender(cluster.config(leader), cluster.config((leader + 1) % 3));
    lifetime.add(sender);
    say("building a large state");
    const probed = new ProbedCluster(masters, meter, sender);
    for (const requests of largeStateRequests()) await probed.#sendAll(requests);
    say("starting the copies");
    const client = assertDefined(masters.clients(leader)[0], "a master has clients");
    for (let at = 0; at < dataNodesCount; at += 1) {
      const node = await WillingNode.start(lifetime, dataNodeName(at));
      await node.register(client);
    }
    const health = { method: "GET", path: "/_cluster/health?wait_for_status=green" };
    const isGreen = async (): Promise<true | undefined> =>
      (await sender.send(health)) === undefined || undefined;
    await eventually("all copies are started", isGreen, startedWithinMs);
    assert(meter.mastersCount === cluster.masters.length, "each master has a probe");
    watch(client);
    await probed.#reset();
    await meter.longestPauseMs();
    return probed;
  }

  /** Returns the Raft term, which each election raises. */
  async term(): Promise<number> {
    const [client] = this.masters.clients(await this.masters.leader());
    return assertDefined(client, "a master has clients").term();
  }

  /** Sends the input, and reverts its changes. The pauses during both count. */
  async attempt({ requests, isChange, isValid }: Input): Promise<Attempt> {
    const rejections: Rejection[] = [];
    for (const request of requests()) rejections.push(await this.#sender.send(request, isValid));
    if (isChange && rejections.includes(undefined)) await this.#reset();
    const rejection = rejections.find((one) => one !== undefined);
    return { pauseMs: await this.#meter.longestPauseMs(), rejection };
  }

  async #reset(): Promise<void> {
    await this.#sender.send(grpcRequest("UnregisterNode", { node_id: scratch }));
    await this.#sendAll(scratchResets(), 1);
  }

  async #sendAll(requests: readonly HttpRequest[], parallelCount = sendersCount): Promise<void> {
    const queue = requests.values();
    const sendNext = async (): Promise<void> => {
      for (const request of queue) {
        const rejection = await this.#sender.send(request);
        // There may be nothing to delete.
        if (rejection === undefined || rejection.startsWith("404")) continue;
        throw new Error(`${request.method} ${request.path} failed: ${rejection}`);
      }
    };
    await Promise.all(Array.from({ length: parallelCount }, sendNext));
  }
}

/** Makes the master encode each change, as it does for coordination nodes. */
function watch(client: MasterClient): void {
  const stream = client.raw.WatchClusterState({});
  // The watch ends with an error when the masters stop.
  stream.on("error", () => undefined).resume();
}
