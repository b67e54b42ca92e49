/**
 * The leader's gRPC client for one data node. It never repeats a call that the node may have
 * received.
 *
 * It sends no PINGs, because Go servers close connections with many of them. If a node is silent,
 * the next call uses a new connection.
 */
import { status } from "@grpc/grpc-js";

import { SharedTimer } from "../../../common/base/shared-timer.js";
import { UnaryClient } from "../../../common/net/grpc/client.js";
import { dialOptions } from "../../../common/net/grpc/dial.js";
import { systemClock } from "../../../common/host/system-clock.js";
import type { ClientMethod } from "../../../common/net/protocol/grpc-client.js";
import { wire } from "../../../common/net/protocol/load.js";
import type { OutgoingSecurity } from "../../../common/net/protocol/security.js";
import type { NodeResponse } from "./data-node.js";
import type { DataNodeClient } from "./data-node-calls.js";
import { clientOver, type DataNodeExchanges, failureOf } from "./data-node-wire.js";
import { NodeResponseReader } from "./node-response-reader.js";
import { limits } from "../limits.js";

/** One timer for all calls, because nearly all of them end before their deadline. */
const clock = new SharedTimer(systemClock);

export function createDataNodeClient(
  address: string,
  security?: OutgoingSecurity,
  onDisconnect?: () => void,
): DataNodeClient {
  const client = new UnaryClient({
    ...dialOptions(address, security),
    clock,
    responseBytesMax: limits.responseBytesMax,
    onDisconnect,
    failureOf: ({ code, details }) => failureOf(isStatus(code) ? code : status.UNKNOWN, details),
  });
  const methods = methodsOfOneNode();
  return clientOver({
    call: (method, request, callLimits) => client.call(methods[method], request, callLimits),
    close: () => {
      client.close();
    },
  });
}

type Methods = {
  readonly [M in keyof DataNodeExchanges]: ClientMethod<
    DataNodeExchanges[M]["request"],
    DataNodeExchanges[M]["response"]
  >;
};

/** Each node needs a separate reader, which reuses parts of the previous report of that node. */
function methodsOfOneNode(): Methods {
  const { service } = wire.DataService;
  const reader = new NodeResponseReader();
  const responseDeserialize = (bytes: Buffer): NodeResponse => reader.read(bytes);
  const GetNodeStats = { ...service.GetNodeStats, responseDeserialize };
  return { ...service, GetNodeStats };
}

function isStatus(code: number): code is status {
  return code in status;
}
