/** Registers a simulated data node, and stops it cleanly, like src/node/library/running-node.ts. */
import type { Clock } from "../../../src/common/base/clock.js";
import { splitAddress } from "../../../src/common/base/host-port.js";
import { type DialedLink, registerLikeGo } from "../../../src/node/devnode/go-registration.js";
import { stopGraceMs } from "../../../src/node/library/limits.js";
import type { NodeBehaviour } from "../../../src/node/library/network/calls.js";
import type { Masters } from "../../../src/node/library/network/masters.js";
import * as membership from "../../../src/node/library/network/membership.js";
import type { NodeOptions } from "../../../src/node/library/node-options.js";
import { silentLogger } from "../cluster/silent-logger.js";

interface JoinDeps extends Partial<Pick<NodeOptions, "tier" | "labels" | "version" | "maxShards">> {
  readonly nodeId: string;
  readonly address: string;
  /** True to register like the older data node that is written in Go. */
  readonly isGo?: boolean;
  readonly masters: Masters<DialedLink>;
  readonly clock: Clock;
}

/** Starts a `loop` that registers the node and sends heartbeats. `stop` also closes the node. */
export function joinCluster(
  node: NodeBehaviour,
  { nodeId, address, isGo = false, masters, clock, ...attributes }: JoinDeps,
): { readonly loop: Promise<unknown>; readonly stop: () => Promise<void> } {
  const { tier = "", labels = {}, version = "1.0.0", maxShards = 0 } = attributes;
  const { host: bindAddr, port } = splitAddress(address);
  const options = { nodeId, bindAddr, tier, labels, version, maxShards };
  let isRegistered = false;
  const deps = {
    masters,
    clock,
    logger: silentLogger,
    times: membership.membershipTimes,
    request: () => membership.registration(options, port, node),
    stats: () => node.heartbeatStats(),
    onHeartbeat: node.onHeartbeat?.bind(node),
    onRegistered: () => {
      isRegistered = true;
      node.onRegistered();
    },
  };
  const loopController = new AbortController();
  const runLoop = isGo ? registerLikeGo : membership.keepMembership;
  const loop = runLoop(deps, loopController.signal);
  const stop = async (): Promise<void> => {
    loopController.abort();
    await loop;
    if (isRegistered) {
      await membership.unregister(masters, deps.request(), stopGraceMs).catch(() => undefined);
    }
    await node.prepareStop();
    await node.close();
  };
  return { loop, stop };
}
