/** The way in which a client has reached the cluster. It decides which addresses the client can use. */

/** Header with which a data node describes a forwarded request. It changes only lists of addresses. */
export const entryPointField = "quidditch-entry-point";

export interface EntryPoint {
  /** The data node that forwards the request. Undefined on the port of a master. */
  readonly nodeId?: string;
  /** An address of that node that works for this client, as host:port. */
  readonly address?: string;
  /**
   * - `host`: the client runs on the same host.
   * - `mapping`: it uses a local port that leads here, such as one that Docker publishes.
   * - `network`: any other client.
   */
  readonly via: "host" | "mapping" | "network";
}

export function entryPointText({ via, address, nodeId }: Required<EntryPoint>): string {
  return `${via} ${address} ${encodeURIComponent(nodeId)}`;
}

export function entryPointIn(text: unknown): Required<EntryPoint> | undefined {
  const form = /^(host|mapping|network) (\S{1,300}:\d+) ((?:[\w.~!*'()-]|%[0-7][\dA-F])+)$/;
  const [, via, address, id] = (typeof text === "string" && form.exec(text)) || [];
  if (address === undefined || id === undefined) return undefined;
  return { via: via as EntryPoint["via"], address, nodeId: decodeURIComponent(id) };
}
