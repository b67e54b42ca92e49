/** Calls another data node with {@link UnaryClient}, which needs less time than grpc-js. */
import { status } from "@grpc/grpc-js";

import { SharedTimer } from "../../../common/base/shared-timer.js";
import { type CallStage, UnaryClient } from "../../../common/net/grpc/client.js";
import { dialOptions } from "../../../common/net/grpc/dial.js";
import type { CallStatus } from "../../../common/net/grpc/status.js";
import type { OutgoingSecurity } from "../../../common/net/protocol/security.js";
import { nodeClock } from "../async.js";
import { CallError } from "../call-error.js";
import { requestBytesMax } from "../limits.js";

export type PeerClient = UnaryClient<CallError>;

const clock = new SharedTimer(nodeClock);

export function createPeerClient(
  address: string,
  security: OutgoingSecurity | undefined,
): PeerClient {
  const options = { clock, responseBytesMax: requestBytesMax, failureOf };
  return new UnaryClient({ ...options, ...dialOptions(address, security) });
}

/** A connection error gets the words of grpc-js, which connection-problems.ts explains. */
function failureOf({ code: number, details }: CallStatus, stage: CallStage): CallError {
  const code: status = number;
  if (code !== status.UNAVAILABLE || stage === "answered") return new CallError(code, details);
  if (details.includes("violates HTTP/2")) return new CallError(code, `${failed}Protocol error`);
  return new CallError(code, stage === "waiting" ? "Connection dropped" : failed + details);
}

const failed = "No connection established. Last error: ";
