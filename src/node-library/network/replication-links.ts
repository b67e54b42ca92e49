/** ReplicationService over gRPC: the connections to other nodes, and the handlers of this one. */
import type { Client, MethodDefinition, Server } from "@grpc/grpc-js";

import {
  type Method,
  methods,
  type ReplicationCalls,
  type ReplicationLinks,
  replicationService,
  type Request,
  type Response,
} from "../replication/messages.js";
import type { CallLimits, UnaryCall } from "./calls.js";
import { PeerConnections } from "./connections.js";
import { type Gate, unaryHandler } from "./server.js";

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
    return this.unary(address, typed, request, limits);
  }
}

export function addReplicationService(server: Server, gate: Gate, calls: ReplicationCalls): void {
  const handlers = methods.map((method) => {
    const call = calls[method] as UnaryCall<object, object>;
    return [method, unaryHandler(gate, call)] as const;
  });
  server.addService(replicationService.service, Object.fromEntries(handlers));
}
