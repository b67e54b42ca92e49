/** Starts a data node for development and tests, with the faults that tests can inject. */
import { status } from "@grpc/grpc-js";

import type { FaultServiceHandlers } from "../../common/generated/quidditch/devnode/FaultService.js";
import { wire } from "../../common/net/protocol/load.js";
import { nodeClock } from "../library/async.js";
import { CallError, statusOf, textOf } from "../library/call-error.js";
import { diskFiles } from "../library/files.js";
import type { MembershipTimes } from "../library/network/membership.js";
import { addDataService } from "../library/network/server.js";
import type { NodeHandle } from "../library/node-handle.js";
import { type NodeDeps, type NodeKind, startNode } from "../library/running-node.js";
import type { DevNodeBehaviour } from "./document-calls.js";
import { addDocumentService } from "./document-service.js";
import { FaultGate, type Faults, faultsOf, noFaults } from "./faults.js";
import { GoNode } from "./go-node.js";
import { type GoTimes, goTimes, registerLikeGo } from "./go-registration.js";
import type { DevNodeOptions } from "./options.js";
import { GrpcPeerLinks } from "./peer-links.js";
import { openReferenceNode } from "./reference-node.js";

export interface DevNodeHandle extends NodeHandle {
  /** Replaces all injected faults, so omitted ones are turned off. */
  setFaults(faults: Partial<Faults>): void;
}

export interface DevNodeDeps extends NodeDeps {
  readonly times?: Partial<MembershipTimes & GoTimes>;
  /** Ends the process for a test of a crash. If omitted, only this node ends. */
  readonly crash?: () => void;
}

/** @throws FatalError like {@link startNode}. */
export async function startDevNode(
  options: DevNodeOptions,
  deps: DevNodeDeps,
): Promise<DevNodeHandle> {
  const logger = deps.logger.child({ component: "devnode", node: options.nodeId });
  const crash = Promise.withResolvers<undefined>();
  const gate = new FaultGate(nodeClock, () => {
    deps.crash?.();
    crash.resolve(undefined);
    return Promise.reject(new CallError(status.UNAVAILABLE, "injected fault: the node crashes"));
  });
  const setFaults = (faults: Partial<Faults>): void => {
    gate.set({ ...noFaults, ...faults });
  };
  const isGo = options.mode === "go";
  const parts = { options, clock: nodeClock, files: diskFiles, gate, logger };
  const kind: NodeKind<GrpcPeerLinks, DevNodeBehaviour> = {
    peerLinks: GrpcPeerLinks,
    open: (around) => (isGo ? GoNode.open(parts) : openReferenceNode({ ...parts, ...around })),
    addServices: (server, { data, documents }) => {
      addDataService(server, { gate, logger }, data);
      addDocumentService(server, gate, documents);
      server.addService(wire.FaultService.service, faultHandlers(setFaults));
    },
    register: isGo
      ? (membership, signal) => registerLikeGo(membership, signal, { ...goTimes, ...deps.times })
      : undefined,
  };
  const { handle } = await startNode(options, { ...deps, logger }, kind);
  crash.promise
    .then(() => handle.kill())
    .catch((error: unknown) => {
      logger.error({ event: "crash-failed", why: textOf(error) }, "an injected crash failed");
    });
  return Object.assign(handle, { setFaults });
}

function faultHandlers(setFaults: DevNodeHandle["setFaults"]): FaultServiceHandlers {
  return {
    SetFaults: (call, reply) => {
      try {
        setFaults(faultsOf(call.request));
        reply(null, {});
      } catch (error) {
        reply({ code: statusOf(error), details: textOf(error) });
      }
    },
  };
}
