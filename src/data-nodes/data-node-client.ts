/**
 * The leader's gRPC client for one data node. It never repeats a call that the node may have
 * received.
 */
import { connect } from "node:net";

import { status } from "@grpc/grpc-js";

import { splitAddress } from "../base/host-port.js";
import { SharedTimer } from "../base/shared-timer.js";
import { UnaryClient, type UnaryMethod } from "../net/grpc/client.js";
import { connectMsMax } from "../net/grpc/limits.js";
import { systemClock } from "../host/system-clock.js";
import { wire } from "../net/protocol/load.js";
import type { OutgoingSecurity } from "../net/protocol/security.js";
import { sharedLookup } from "../net/protocol/shared-lookup.js";
import type { NodeAnswer } from "./data-node.js";
import type { DataNodeClient } from "./data-node-calls.js";
import {
  clientOver,
  type DataNodeExchanges,
  failureOf,
  NodeAnswerReader,
} from "./data-node-wire.js";
import { limits } from "./limits.js";

/** One timer for all calls, because nearly all of them end before their deadline. */
const clock = new SharedTimer(systemClock);

/** If a host name resolves to several addresses, each gets the full connect timeout. */
const connectOptions = { lookup: sharedLookup, autoSelectFamilyAttemptTimeout: connectMsMax };

export function createDataNodeClient(
  address: string,
  security?: OutgoingSecurity,
  onDisconnect?: () => void,
): DataNodeClient {
  const { host, port } = splitAddress(address);
  const client = new UnaryClient({
    authority: address,
    scheme: security === undefined ? "http" : "https",
    dial: ({ onOpen, onread }) =>
      security === undefined
        ? connect({ ...connectOptions, onread, host, port, noDelay: true }, onOpen)
        : security.connect(
            { ...connectOptions, onread, host, port, ALPNProtocols: ["h2"] },
            onOpen,
          ),
    clock,
    answerBytesMax: limits.answerBytesMax,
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
  readonly [M in keyof DataNodeExchanges]: UnaryMethod<
    DataNodeExchanges[M]["request"],
    DataNodeExchanges[M]["response"]
  >;
};

/** Each node needs a separate reader, which reuses parts of the previous report of that node. */
function methodsOfOneNode(): Methods {
  const { service } = wire.DataService;
  const reader = new NodeAnswerReader();
  const responseDeserialize = (bytes: Buffer): NodeAnswer => reader.read(bytes);
  const GetNodeStats = { ...service.GetNodeStats, responseDeserialize };
  return { ...service, GetNodeStats };
}

function isStatus(code: number): code is status {
  return code in status;
}
