/** Describes to a master how a client has reached this node. */
import type { IncomingMessage } from "node:http";

import {
  bareHost,
  hostPortText,
  isLoopback,
  splitAddress,
} from "../../../common/base/host-port.js";
import type { EntryPoint } from "../../../common/rest/entry-point.js";
import { isFromThisHost } from "../../../common/rest/origins.js";

/** @param advertised The setting `http_advertise_addr`, with which an operator overrides guesses. */
export function entryPointOf(
  { socket, headers }: Pick<IncomingMessage, "socket" | "headers">,
  { nodeId, advertised }: { readonly nodeId: string; readonly advertised?: string | undefined },
): Required<EntryPoint> {
  const { remoteAddress: peer = "", localAddress = "", localPort: port = 0 } = socket;
  const used = /^(?:[\w.-]{1,253}|\[[\da-f:.]+\]):\d{1,5}$/i.exec(headers.host ?? "")?.[0];
  const address = used ?? hostPortText({ host: bareHost(localAddress), port });
  const isLocal = isFromThisHost({ peer, headers });
  const isMapped =
    used !== undefined && isLoopback(used) && !(isLocal && splitAddress(used).port === port);
  if (isMapped && advertised === undefined) return { nodeId, address, via: "mapping" };
  return { nodeId, address, via: isLocal ? "host" : "network" };
}
