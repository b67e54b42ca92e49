/** The leader's real client for a data node, with a simulated network in place of gRPC. */
import type { Clock } from "../../../src/common/base/clock.js";
import type {
  CallLimits,
  DataNodeClient,
} from "../../../src/master/leader/requests/data-node-calls.js";
import type { DataNodeExchanges } from "../../../src/master/leader/requests/data-node-wire.js";
import { clientOver, failureOf } from "../../../src/master/leader/requests/data-node-wire.js";
import { nodeResponseOf } from "./node-response.js";
import { statusOf, textOf } from "../../../src/node/library/call-error.js";
import type { DataNodeStats__Output } from "../../../src/common/generated/quidditch/data/DataNodeStats.js";
import { nodeCallerOver, type NodeNetwork } from "../devnode/node-network.js";

/** Creates a client for the node at `host:port`. Calls return failures, and never reject. */
export function createNetworkDataNodeClient(
  address: string,
  deps: { readonly network: Pick<NodeNetwork, "callNode">; readonly clock: Clock },
): DataNodeClient {
  const callNode = nodeCallerOver(deps.network, deps.clock);
  return clientOver({
    call: async <M extends keyof DataNodeExchanges>(
      method: M,
      request: DataNodeExchanges[M]["request"],
      limits: CallLimits,
    ) => {
      try {
        const received = await callNode(address, method, request, limits);
        // Only GetNodeStats needs a conversion, which the real transport does while it parses.
        const response =
          method === "GetNodeStats" ? nodeResponseOf(received as DataNodeStats__Output) : received;
        return { ok: true, value: response as DataNodeExchanges[M]["response"] };
      } catch (thrown) {
        return { ok: false, failure: failureOf(statusOf(thrown), textOf(thrown)) };
      }
    },
    close: () => undefined,
  });
}
