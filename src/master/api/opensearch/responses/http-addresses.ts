/** Selects the HTTP addresses that a client sees. Some clients send their requests to each of them. */
import { isLoopback, splitAddress } from "../../../../common/base/host-port.js";
import type { NodeRecord } from "../../../../common/model/model.js";
import { addressOf } from "../../../state/nodes/node-attributes.js";
import type { HttpDeps, ReadRequest } from "../../rest/route.js";
import type { ListedNode } from "./node-list.js";

export type HttpAddressOf = (node: ListedNode) => string | undefined;

/** A master takes no documents, so a client of a data node never gets the address of one. */
export function httpAddressFinder(
  { view, entryPoint }: Pick<ReadRequest, "view" | "entryPoint">,
  self: Pick<HttpDeps["self"], "httpAddress" | "grpcAddress">,
): HttpAddressOf {
  const { nodeId, address: ownAddress, via } = entryPoint;
  const entryNode = nodeId === undefined ? undefined : view.state.nodes.get(nodeId);
  const entryHost = hostKeyOf(entryNode === undefined ? self.grpcAddress : addressOf(entryNode));
  const usable = (record: NodeRecord | undefined): string | undefined => {
    // Behind a mapped port, the addresses of the nodes are often unreachable.
    if (record?.httpAddress === undefined || via === "mapping") return undefined;
    const isNear = via === "host" && hostKeyOf(addressOf(record)) === entryHost;
    return isNear || !isLoopback(record.httpAddress) ? record.httpAddress : undefined;
  };
  return ({ id, isSelf, record }) => {
    if (nodeId === undefined) return isSelf ? self.httpAddress : usable(record);
    return usable(record) ?? (id === nodeId ? ownAddress : undefined);
  };
}

function hostKeyOf(address: string): string {
  return isLoopback(address) ? "loopback" : splitAddress(address).host.toLowerCase();
}
