/** proto/replication.proto over gRPC: connections to other nodes, and the handlers of this one. */
import { type Client, type MethodDefinition, type Server, status } from "@grpc/grpc-js";

import type { Clock } from "../../../common/base/clock.js";
import { CallError, statusOf } from "../call-error.js";
import {
  bytesOf,
  type Method,
  methods,
  type ReplicationCalls,
  type ReplicationLinks,
  replicationService,
  type Request,
  type Response,
  stateService,
  type Target,
  taskService,
} from "../replication/messages.js";
import type { CallLimits, UnaryCall } from "./calls.js";
import { PeerConnections } from "./connections.js";
import { type Gate, unaryHandler } from "./server.js";
import type { ExpungeCopyRequest, SelectTasksRequest } from "./task-service.js";
import { within } from "../../../common/host/pause.js";

export class GrpcReplicationLinks extends PeerConnections<Client> implements ReplicationLinks {
  protected readonly service: typeof replicationService = replicationService;

  call<Name extends Method>(
    address: string,
    method: Name,
    request: Request<Name>,
    limits: CallLimits,
  ): Promise<Response<Name>> {
    const definition: unknown = replicationService.service[method];
    const typed = definition as MethodDefinition<Request<Name>, Response<Name>>;
    return this.nativeUnary(address, typed, request, limits);
  }

  async awaitVersion(address: string, version: number, limits: CallLimits): Promise<void> {
    await this.nativeUnary(address, stateService.service.AwaitVersion, { version }, limits);
  }

  async expungeCopy(
    address: string,
    request: ExpungeCopyRequest,
    limits: CallLimits,
  ): Promise<void> {
    await this.nativeUnary(address, taskService.service.ExpungeCopy, request, limits);
  }

  async selectTasks(
    address: string,
    request: SelectTasksRequest,
    limits: CallLimits,
  ): Promise<string[]> {
    const definition: unknown = taskService.service.SelectTasks;
    const typed = definition as MethodDefinition<SelectTasksRequest, { reports: string[] }>;
    try {
      return (await this.nativeUnary(address, typed, request, limits)).reports;
    } catch (error) {
      if (statusOf(error) === status.UNIMPLEMENTED) return [];
      throw error;
    }
  }
}

/** Calls the handlers of this node directly, and other nodes through `links`. */
export function withLocalCalls(
  links: Pick<ReplicationLinks, "call">,
  { nodeId, clock }: { readonly nodeId: string; readonly clock: Clock },
  calls: ReplicationCalls,
): Pick<ReplicationLinks, "call"> {
  return {
    call: (address, method, request, limits) =>
      firstTargetOf(request as Request<Method>)?.node_id === nodeId
        ? limited(calls[method](request), limits, clock)
        : links.call(address, method, request, limits),
  };
}

function firstTargetOf(request: Request<Method>): Target | null | undefined {
  return "targets" in request ? request.targets[0] : request.target;
}

async function limited<Result>(
  call: Promise<Result>,
  { deadlineMs, signal }: CallLimits,
  clock: Clock,
): Promise<Result> {
  const cancellable = new Promise<Result>((resolve, reject) => {
    signal.addEventListener("abort", () => {
      reject(new CallError(status.CANCELLED, "the call was cancelled"));
    });
    call.then(resolve, reject);
  });
  const result = await within(clock, deadlineMs, cancellable);
  if (result !== undefined) return result;
  const text = "its primary on this node has not responded in time; check the disk and the load";
  throw new CallError(status.DEADLINE_EXCEEDED, text);
}

/** @param awaitVersion Returns false if the version has not arrived in time. */
export function addStateService(
  server: Server,
  gate: Gate,
  awaitVersion: (version: number) => Promise<unknown>,
): void {
  const handler = async ({ version }: { readonly version: number }): Promise<object> => {
    if ((await awaitVersion(version)) !== false) return {};
    throw new CallError(status.UNAVAILABLE, `no master has sent version ${version} to this node`);
  };
  server.addService(stateService.service, { AwaitVersion: unaryHandler(gate, handler) });
}

const resultSizes: Partial<Record<Method, (response: object) => number>> = {
  Read: (response) => bytesOf((response as Response<"Read">).documents),
  Search: (response) => (response as Response<"Search">).result.length,
};

export function addReplicationService(server: Server, gate: Gate, calls: ReplicationCalls): void {
  const handlers = methods.map((method) => {
    const call = calls[method] as UnaryCall<object, object>;
    return [method, unaryHandler(gate, call, resultSizes[method])] as const;
  });
  server.addService(replicationService.service, Object.fromEntries(handlers));
}
