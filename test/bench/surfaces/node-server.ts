/**
 * The gRPC server for a benchmark's data nodes. It is the lightweight one, because real nodes do
 * not use the processor of the leader's machine. It aborts if a call fails.
 */
import { once } from "node:events";
import { createServer, type AddressInfo } from "node:net";

import { GrpcServer, type GrpcServerOptions } from "../../../src/common/net/grpc/server.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import type { DataServiceHandlers } from "../../../src/common/generated/quidditch/data/DataService.js";
import { wire } from "../../../src/common/net/protocol/load.js";

const messageBytesMax = 64 * 2 ** 20;

/** The returned function listens on an address (port 0 = any) and returns the port. */
export function serveDataNodes(
  handlers: Pick<DataServiceHandlers, "GetNodeStats">,
  admit: GrpcServerOptions["admit"],
): (host: string, port: number) => Promise<number> {
  const server = new GrpcServer({
    clock: systemClock,
    requestBytesMax: messageBytesMax,
    responseBytesMax: messageBytesMax,
    connection: {
      streamsCountMax: 100,
      heldBytesMax: messageBytesMax,
      unsentBytesMax: messageBytesMax,
      keepaliveIntervalMs: Infinity,
      keepaliveTimeoutMs: Infinity,
      idleMsMax: Infinity,
      ageMsMax: Infinity,
      ageGraceMs: Infinity,
    },
    admit,
    onMisbehaviour: fail,
    onThrown: fail,
  });
  server.addService(wire.DataService.service, handlers);
  const injector = server.createConnectionInjector();
  return async (host, port) => {
    const listener = createServer({ noDelay: true }, (socket) => {
      injector.injectConnection(socket);
    });
    listener.listen({ host, port });
    await once(listener, "listening");
    return (listener.address() as AddressInfo).port;
  };
}

function fail(where: string, thrown: unknown): void {
  throw new Error(`a data node failed: ${where}`, { cause: thrown });
}
