/**
 * The services that a master runs on either control plane: the controller of data nodes, and the
 * API for data nodes and other masters. They are connected as in the daemon.
 */
import { nextIndexCommand } from "../../src/master/api/operations/streams/next-index.js";
import type { Logger } from "../../src/common/base/log.js";
import type { Random } from "../../src/common/base/random.js";
import { createController, type Controller } from "../../src/master/leader/controller.js";
import type { DataNodeClient } from "../../src/master/leader/requests/data-node-calls.js";
import type { ControlPlane } from "../../src/master/cluster/control-plane.js";
import { createMetrics } from "../../src/master/api/metrics.js";
import { InlinePlanner } from "../support/data-nodes/inline-planner.js";
import { silentLogger } from "../support/cluster/silent-logger.js";
import type { NetworkCall } from "../support/devnode/node-network.js";
import { createDirectService, type DirectCall } from "../support/api/direct-service.js";
import type { EventLoop } from "./event-loop.js";
import type { Routes } from "./routes.js";
import { drawText } from "./seeded.js";

export interface ServicesDeps {
  readonly place: number;
  readonly loop: EventLoop;
  readonly random: Random;
  readonly log: Logger;
  readonly controlPlane: ControlPlane;
  readonly routes: Routes;
  readonly dialDataNode: (place: number, loop: EventLoop, address: string) => DataNodeClient;
  /** host:port of this master's API. */
  readonly grpcAddress: string;
  readonly electionTimeoutMs: number;
}

export interface Services {
  readonly controller: Controller;
  readonly service: DirectCall;
}

/** Lower places belong to masters. */
const mastersPlacesEnd = 50;
/** Shared by all processes, because registering metrics is slow, and no check reads them. */
const metrics = createMetrics();

/** Starts the services. The caller must close the controller. */
export function openServices(deps: ServicesDeps): Services {
  const { place, loop, random, controlPlane, routes, electionTimeoutMs, log } = deps;
  const newUuid = (): string => drawText(random, 22);
  const controller = createController(
    { electionTimeoutMs },
    {
      controlPlane,
      clock: loop.clock,
      random,
      log,
      onShardRequestFinished: () => undefined,
      newId: newUuid,
      defer: loop.soon,
      nextIndex: nextIndexCommand,
      startPlanner: () => new InlinePlanner(loop.soon),
      dialDataNode: (address) => deps.dialDataNode(place, loop, address),
    },
  );
  const service = createDirectService({
    controlPlane,
    nodeReports: controller,
    clock: loop.clock,
    leaderQueries: controller.leader(),
    log: silentLogger,
    metrics,
    newId: newUuid,
    memberStatus: () => {
      throw new Error("nobody asks for figures");
    },
    advertiseHost: deps.grpcAddress.replace(/:.*$/, ""),
    forwardToLeader: (call, address) => routes.call(place, loop, { ...call, to: address }),
  });
  return { controller, service };
}

/** Serves a call of a data node, which another master may have forwarded. */
export function answerCall(service: DirectCall, call: NetworkCall, from: number): Promise<object> {
  return service(call.method, call.request, {
    peerAddress: `10.1.0.${String(from - 99)}:40000`,
    signal: call.signal,
    deadlineMs: call.deadlineMs,
    forwarded: from < mastersPlacesEnd,
  });
}
