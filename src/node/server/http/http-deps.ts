/** The parts of a node that its HTTP server uses. */
import type { IncomingMessage } from "node:http";

import type { Clock } from "../../../common/base/clock.js";
import type { Logger } from "../../../common/base/log.js";
import type { AssembledNode } from "../../library/assembly.js";
import type { Credentials } from "../../library/network/call-access.js";
import { connectionCaller, secretOf } from "../../../common/security/access/callers.js";
import type { TaskDeps } from "../changes/cluster-tasks.js";
import type { ClientAccess } from "../cluster/client-access.js";
import type { Forwarder } from "../cluster/forwarder.js";
import type { ReturnedCopies } from "../cluster/returned-copies.js";
import type { NodeMetrics } from "../metrics.js";
import type { MemoryBudget } from "../requests/memory-budget.js";
import type { RouteDeps } from "./route.js";
import type { Denials } from "../cluster/denials.js";

export interface HttpDeps extends RouteDeps, TaskDeps, Pick<AssembledNode, "barrier"> {
  readonly self: { readonly nodeId: string; readonly advertised?: string | undefined };
  readonly access: ClientAccess;
  readonly denials: Denials;
  readonly returnedCopies: Pick<ReturnedCopies, "whyNotBack">;
  readonly forwarder: Forwarder;
  readonly budget: MemoryBudget;
  readonly metrics: NodeMetrics;
  /** Returns the reason why clients should use another node, if there is one. */
  readonly notReady: () => string | undefined;
  readonly clock: Clock;
  readonly log: Logger;
}

export function credentialsOf({ socket, headers }: IncomingMessage): Credentials {
  return {
    connected: connectionCaller(socket),
    secret: secretOf(headers.authorization),
    peer: socket.remoteAddress,
  };
}
