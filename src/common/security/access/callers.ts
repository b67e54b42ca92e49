/**
 * Callers (the clients and masters that send requests), their roles, and the permissions of each
 * role. permissions.ts lists the permission that each method requires.
 */
import type { Duplex } from "node:stream";

import { type AccessRole, accessRoles, type LimitedRole } from "../../base/access-role.js";
import { MasterError } from "../../base/errors.js";
import type { TokenLimits } from "../../model/access-token.js";

/** A caller without a certificate or token, on a listener that requires TLS. */
export const nobody: Caller = { name: "nobody", via: "nobody", roles: [] };

export const localAdministrator: Caller = {
  name: "local administrator",
  via: "socket",
  roles: ["admin"],
};

export function plainCaller(roles: readonly AccessRole[]): Caller {
  return { name: "anonymous", via: "plain", roles };
}

/** A master without TLS that forwards a call. */
export const unsecuredMember: Caller = {
  name: "a master without TLS",
  via: "plain",
  roles: ["admin"],
  isMember: true,
};

export function certifiedCaller(holder: {
  readonly role: AccessRole | "master" | "client";
  readonly name: string;
}): Caller {
  const { role, name } = holder;
  const via = "certificate";
  switch (role) {
    case "master":
      return { name, via, roles: ["admin"], isMember: true };
    // Certificates with the role `client` predate finer roles, and keep their full access.
    case "client":
      return { name, via, roles: ["admin"] };
    case "node":
      return { name, via, roles: ["node"], nodeId: name };
    default:
      return { name, via, roles: [role] };
  }
}

export type Permission =
  /** Requires no role. Used for health checks, which are public. */
  | "open"
  | "metrics"
  | "read"
  /** Create, change and delete indices. */
  | "index"
  /** These two apply on data nodes. */
  | "read_documents"
  | "write_documents"
  | "node"
  /** Manage nodes and shard copies, and choose the leader. */
  | "operate"
  /** Manage members, access and backups. */
  | "administer";

export interface Caller {
  readonly name: string;
  /**
   * Method of authentication. A caller without a certificate or token is `plain`, even over TLS. On
   * a listener that requires TLS, such a caller gets the last of these values, and no role.
   */
  readonly via: "certificate" | "token" | "socket" | "plain" | "nobody";
  readonly roles: readonly AccessRole[];
  /** For certificates and tokens of data nodes: the only node that the caller may act as. */
  readonly nodeId?: string;
  /** True for a master, which may forward the calls of others. */
  readonly isMember?: true;
  /** Set for a limited token. It has no `roles`, so only limited-routes.ts allows it anything. */
  readonly limits?: TokenLimits & { readonly role: LimitedRole };
}

export type LimitedCaller = Caller & Required<Pick<Caller, "limits">>;

export function isLimited(caller: Caller): caller is LimitedCaller {
  return caller.limits !== undefined;
}

const reading = ["metrics", "read", "read_documents"] as const;
const writing = [...reading, "index", "write_documents"] as const;

const permissionsOf: Readonly<Record<AccessRole, ReadonlySet<Permission>>> = {
  admin: new Set([...writing, "node", "operate", "administer"]),
  operator: new Set([...writing, "operate"]),
  coordination: new Set(writing),
  node: new Set(["read", "node"]),
  reader: new Set(reading),
  metrics: new Set(["metrics"]),
};

export function mayActAsNode({ nodeId: own }: Caller, nodeId: string): boolean {
  return own === undefined || own === nodeId;
}

export function isAllowed({ roles }: Caller, permission: Permission): boolean {
  return permission === "open" || roles.some((role) => permissionsOf[role].has(permission));
}

export function mayReadDocuments(caller: Caller): boolean {
  return isLimited(caller) ? caller.limits.role !== "shipper" : isAllowed(caller, "read_documents");
}

export function leastRoleFor(permission: Exclude<Permission, "open">): AccessRole {
  return accessRoles.findLast((role) => permissionsOf[role].has(permission)) ?? "admin";
}

/** Returns the error for a caller that lacks the permission of the method or route `name`. */
export function denialOf(
  caller: Caller,
  name: string,
  permission: Exclude<Permission, "open">,
): MasterError {
  const role = leastRoleFor(permission);
  if (caller.via === "nobody") {
    const text = `${name} requires the role ${role}: use a certificate or token with this role`;
    return new MasterError("unauthenticated", text);
  }
  const { roles } = caller;
  const own = roles.length === 0 ? "no role" : `the role ${roles.join(" and ")}`;
  const who = caller.via === "plain" ? "a client without TLS" : caller.name;
  const text = `${who} has ${own}, but ${name} requires the role ${role}`;
  return new MasterError("permission_denied", text);
}

/**
 * Returns the token in the header `Authorization`, where it can also be the password of any user.
 * Other credentials are ignored, because OpenSearch clients and scrapers send theirs everywhere.
 */
export function secretOf(header = ""): string | undefined {
  const [, encoded] = /^Basic +(\S+) *$/i.exec(header) ?? [];
  if (encoded === undefined) return /^Bearer +(qm_\S*) *$/i.exec(header)?.[1];
  return /:(qm_[\w-]{43})\s*$/.exec(Buffer.from(encoded, "base64").toString("latin1"))?.[1];
}

/**
 * Returns the values of `WWW-Authenticate`. Many clients send a password only after the challenge
 * `Basic`. A browser would open a dialog for it, so our pages send `X-Requested-With`.
 */
export function challengesFor(headers: Readonly<Record<string, unknown>>): string[] {
  const isFromPage = headers[requestedWithField] !== undefined;
  return isFromPage ? ["Bearer"] : ['Basic realm="quidditch"', "Bearer"];
}

export const requestedWithField = "x-requested-with";

const callerKey = Symbol("caller");

interface WithCaller {
  [callerKey]?: Caller;
}

/**
 * Stores the authenticated caller of a connection, and must be called before any data is read. The
 * caller is stored as a property of the socket, not in a map, because the HTTP/2 server of Node
 * wraps the socket in another object.
 */
export function setConnectionCaller(connection: Duplex, caller: Caller): void {
  (connection as WithCaller)[callerKey] = caller;
}

/** Returns undefined if no caller was stored, so that the permissions for plain text apply. */
export function connectionCaller(connection: Duplex): Caller | undefined {
  return (connection as WithCaller)[callerKey];
}
