/** Decides which callers may use the gRPC methods of a node that is built with the library. */
import { errorTable } from "../../../common/base/errors.js";
import {
  type Caller,
  connectionCaller,
  denialOf,
  isAllowed,
  type Permission,
  plainCaller,
  secretOf,
} from "../../../common/security/access/callers.js";
import { CallError } from "../call-error.js";
import type { OwnSecurity, PlainTextRole } from "./node-tls.js";
import type { Admit } from "./server.js";

export type NodePermission = Exclude<Permission, "open">;

/** The identity of a client, as far as the node knows it without a master. */
export interface Credentials {
  /** Undefined on a node without TLS. */
  readonly connected: Caller | undefined;
  readonly secret: string | undefined;
  /** Address of the client, for the log. */
  readonly peer?: string | undefined;
}

const dataPrefix = "/quidditch.data.DataService/";

/** Masters have the role `admin`. GetNodeStats needs it, because it can raise the node's epoch. */
const dataPermissions: ReadonlyMap<string, NodePermission> = new Map([
  ["CreateShard", "administer"],
  ["UpdateShard", "administer"],
  ["DeleteShard", "administer"],
  ["StoreIndex", "administer"],
  ["DescribeIndex", "administer"],
  ["CompareCopy", "administer"],
  ["CallRepository", "administer"],
  ["SyncSnapshots", "administer"],
  ["GetNodeStats", "administer"],
  ["GetShardInfo", "read"],
  ["GetShardStats", "read"],
  ["RefreshShard", "read"],
  ["FlushShard", "read"],
]);

/** The methods that Go coordination nodes call. */
export const coordinationMethods: readonly string[] = [
  "IndexDocument",
  "GetDocument",
  "DeleteDocument",
  "Search",
  "Count",
];

/**
 * Rejects the calls for copies and replication that the connection does not allow. Without TLS, it
 * allows all of them. The handlers for documents get {@link Credentials}, and must check them.
 */
export function admissionOf(
  own: OwnSecurity | undefined,
  plainRoles: readonly PlainTextRole[],
): Admit {
  return ({ path, socket, field }): Credentials | undefined => {
    const method = path.slice(path.lastIndexOf("/") + 1);
    const permission = path.startsWith(dataPrefix) ? dataPermissions.get(method) : "node";
    const certified = connectionCaller(socket);
    if (own !== undefined && certified === undefined) {
      const role = permission === "node" ? "node" : "coordination";
      const isOpen =
        role === "node" ? own.plainText.isAllowed : coordinationMethods.includes(method);
      if (!isOpen || !plainRoles.includes(role)) {
        const text = `this node accepts ${method} only with TLS; use a certificate of the cluster`;
        throw new CallError(errorTable.permission_denied.grpc, text);
      }
    }
    if (permission === undefined) {
      const connected = certified ?? (own && plainCaller(["coordination"]));
      return { connected, secret: secretOf(field("authorization")) };
    }
    if (certified === undefined || isAllowed(certified, permission)) return undefined;
    const { code, message } = denialOf(certified, method, permission);
    throw new CallError(errorTable[code].grpc, message);
  };
}
