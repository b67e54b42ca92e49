/**
 * The gRPC server of a data node. It uses {@link GrpcServer}, which needs a third of the CPU time
 * of a grpc-js server.
 */
import type { handleUnaryCall, sendUnaryData, Server } from "@grpc/grpc-js";

import { errorText, exitCode, FatalError } from "../../../common/base/errors.js";
import { hostPortText } from "../../../common/base/host-port.js";
import type { Logger } from "../../../common/base/log.js";
import { statusText } from "../../../common/base/status-text.js";
import { GrpcServer, type GrpcServerOptions } from "../../../common/net/grpc/server.js";
import { BoundedListener } from "../../../common/net/protocol/bounded-listener.js";
import type { DataServiceHandlers } from "../../../common/generated/quidditch/data/DataService.js";
import { wire } from "../../../common/net/protocol/load.js";
import type { IncomingSecurity } from "../../../common/net/protocol/security.js";
import { nodeClock } from "../async.js";
import { overloadedNode, statusOf, textOf } from "../call-error.js";
import {
  callsPerConnectionMax,
  connectionAgeGraceMs,
  connectionAgeMaxMs,
  connectionHeldBytesMax,
  connectionIdleMaxMs,
  connectionsMax,
  keepaliveIntervalMs,
  keepaliveTimeoutMs,
  requestBytesMax,
  serverHeldBytesMax,
  smallResponseBytesMax,
  unreadResultsBytesMax,
} from "../limits.js";
import type { NodeOptions } from "../node-options.js";
import { openFilesMax } from "../open-files.js";
import type { DataCalls, RecordCalls, SnapshotCalls, UnaryCall, WireShardName } from "./calls.js";

export type Admit = GrpcServerOptions["admit"];

/** Despite its type, the result has only those methods of a grpc-js server that a node uses. */
export function createNodeServer(logger: Logger, admit: Admit = () => undefined): Server {
  const server = new GrpcServer({
    clock: nodeClock,
    requestBytesMax,
    responseBytesMax: connectionHeldBytesMax,
    connection: {
      streamsCountMax: callsPerConnectionMax,
      heldBytesMax: connectionHeldBytesMax,
      unsentBytesMax: connectionHeldBytesMax,
      serverBytesMax: serverHeldBytesMax,
      keepaliveIntervalMs,
      keepaliveTimeoutMs,
      idleMsMax: connectionIdleMaxMs,
      ageMsMax: connectionAgeMaxMs,
      ageGraceMs: connectionAgeGraceMs,
    },
    admit,
    onMisbehaviour: (peer, why) => {
      logger.warn({ event: "client-disconnected", peer, why }, "A client broke the protocol");
    },
    onThrown: (where, error) => {
      logger.error({ event: "server-failed", where, error }, "The gRPC server failed");
    },
  });
  const injector = server.createConnectionInjector();
  const forceShutdown = (): void => {
    injector.destroy();
  };
  return Object.assign(server, { forceShutdown }) as unknown as Server;
}

export interface NodePort {
  readonly port: number;
  /** Closes the port. Existing connections end after their calls, or after `graceMs`. */
  close(graceMs: number): void;
}

/**
 * Must be the first step of the start of a node, so that an unusable port leaves no files behind.
 *
 * @throws FatalError with exit status 78 if the port cannot be opened.
 */
export async function openPort(
  server: Server,
  { bindAddr: host, grpcPort: port }: Pick<NodeOptions, "bindAddr" | "grpcPort">,
  { security, log }: { readonly security: IncomingSecurity | undefined; readonly log: Logger },
): Promise<NodePort> {
  try {
    const countMax = (): number => Math.min(connectionsMax, openFilesMax("grpc"));
    const bounds = {
      countMax: countMax(),
      get perHostCountMax() {
        return countMax();
      },
    };
    const listener = new BoundedListener(server, bounds, { clock: nodeClock, log, security });
    const boundPort = await listener.listen(host, port);
    return {
      port: boundPort,
      close: (graceMs) => {
        listener.stop(graceMs);
      },
    };
  } catch (thrown) {
    const why = errorText(thrown);
    const text = `cannot listen on ${hostPortText({ host, port })}: ${why}; choose another --grpc-port`;
    throw new FatalError(exitCode.config, text);
  }
}

/** Lets tests delay or reject a call before its handler runs. */
export interface Gate {
  pass(): Promise<void>;
}

/**
 * Adds DataService to a server, and logs each order of a master (a call that creates, updates or
 * deletes a shard copy).
 */
export function addDataService(
  server: Server,
  { gate, logger }: { readonly gate: Gate; readonly logger: Logger },
  data: DataCalls & Partial<RecordCalls & SnapshotCalls>,
): void {
  const logged =
    <Req extends WireShardName, Res>(
      event: string,
      handler: UnaryCall<Req, Res>,
    ): UnaryCall<Req, Res> =>
    (request) => {
      const { index_name: index, shard_id: shard } = request;
      logger.info({ event, index, shard }, "received an order from a master");
      return handler(request);
    };
  const dataHandlers: Pick<DataServiceHandlers, keyof DataCalls> = {
    CreateShard: unaryHandler(gate, logged("create-shard", data.CreateShard)),
    UpdateShard: unaryHandler(gate, logged("update-shard", data.UpdateShard)),
    DeleteShard: unaryHandler(gate, logged("delete-shard", data.DeleteShard)),
    GetShardInfo: unaryHandler(gate, data.GetShardInfo),
    GetShardStats: unaryHandler(gate, data.GetShardStats),
    RefreshShard: unaryHandler(gate, data.RefreshShard),
    FlushShard: unaryHandler(gate, data.FlushShard),
    GetNodeStats: unaryHandler(gate, data.GetNodeStats),
    Search: unaryHandler(gate, data.Search),
    ...(data.StoreIndex && { StoreIndex: unaryHandler(gate, data.StoreIndex) }),
    ...(data.DescribeIndex && { DescribeIndex: unaryHandler(gate, data.DescribeIndex) }),
    ...(data.CompareCopy && { CompareCopy: unaryHandler(gate, data.CompareCopy) }),
    ...(data.CallRepository && { CallRepository: unaryHandler(gate, data.CallRepository) }),
    ...(data.SyncSnapshots && { SyncSnapshots: unaryHandler(gate, data.SyncSnapshots) }),
  };
  server.addService(wire.DataService.service, dataHandlers);
}

/**
 * @param bytesOf Returns the size of a response that may be dropped. If the client has not read
 * enough, that is better than the closing of the connection, which would end all its calls.
 */
export function unaryHandler<Req, Res>(
  gate: Gate,
  handler: UnaryCall<Req, Res>,
  bytesOf?: (response: Res) => number,
): handleUnaryCall<Req, Res> {
  return (call, reply: sendUnaryData<Res>) => {
    gate
      .pass()
      .then(async () => {
        const response = await handler(call.request);
        if (bytesOf === undefined) return response;
        const { bufferedBytes } = call as unknown as { readonly bufferedBytes: number };
        const bytes = bytesOf(response);
        if (bytes <= smallResponseBytesMax || bufferedBytes + bytes <= unreadResultsBytesMax)
          return response;
        throw overloadedNode();
      })
      .then(
        (value) => {
          reply(null, value);
        },
        (error: unknown) => {
          reply({ code: statusOf(error), details: statusText(textOf(error)) });
        },
      );
  };
}
