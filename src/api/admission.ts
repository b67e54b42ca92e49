/**
 * Authenticates and authorizes each request of the gRPC and HTTP servers, before its body is read,
 * and limits the rate at which each client can request changes.
 */
import type { Duplex } from "node:stream";

import type { AccessRole } from "../base/access-role.js";
import {
  type Caller,
  connectionCaller,
  isAllowed,
  leastRoleFor,
  type Permission,
  plainCaller,
  unsecuredMember,
} from "../security/access/callers.js";
import type { TokenVerdict } from "../security/access/tokens.js";
import { MasterError } from "../base/errors.js";
import { peerNameOf } from "../base/host-port.js";
import { forwardedMarker } from "./request-origin.js";
import type { Clock } from "../base/clock.js";
import { TokenBuckets } from "../base/token-buckets.js";
import { changesPerCaller } from "./limits.js";

export interface AdmissionRequest {
  readonly socket: Duplex;
  /** Returns the value of a request header, or undefined if the request lacks it. */
  readonly field: (name: string) => string | undefined;
  /** Name of the method or route. */
  readonly name: string;
  /**
   * Permission that the method or route requires, or `open` if it needs no role. Undefined if the
   * table of permissions has no entry, in which case the request is rejected.
   */
  readonly permission: Permission | undefined;
  readonly requestId?: () => string;
}

export interface AdmissionDeps {
  /** Roles of clients that use plain text. */
  readonly plainRoles: readonly AccessRole[];
  readonly tokenOf?: (secret: string) => TokenVerdict;
  /**
   * True if this IP address belongs to a master that does not use TLS yet. During a rolling switch
   * to TLS, such masters forward the calls of their clients in plain text.
   */
  readonly isUnsecuredMember?: (address: string) => boolean;
  readonly rates?: Pick<ChangeRates, "refusalOf">;
  readonly onDenied?: ((denied: Denied) => void) | undefined;
}

export interface Denied {
  readonly name: string;
  readonly caller: Caller;
  /** host:port of the client. */
  readonly peer: string;
  readonly requestId: string;
  readonly error: MasterError;
}

export class Admission {
  readonly #deps: AdmissionDeps;
  readonly #plainCaller: Caller;
  readonly #bearerTokens = new WeakMap<Caller, string>();

  constructor(deps: AdmissionDeps) {
    this.#deps = deps;
    this.#plainCaller = plainCaller(deps.plainRoles);
  }

  /** @throws MasterError if the request is not allowed. */
  admit(request: AdmissionRequest): Caller {
    const { socket, name, permission } = request;
    const connected = connectionCaller(socket) ?? this.#plainCaller;
    if (permission === "open") return connected;
    const caller = this.#tokenCaller(request) ?? connected;
    if (permission !== undefined) {
      if (isAllowed(caller, permission)) {
        const refused = this.#deps.rates?.refusalOf(caller, permission, socket);
        if (refused === undefined) return caller;
        throw this.#deny(request, caller, refused);
      }
      if (this.#isForwardedWithoutTls(caller, request)) return unsecuredMember;
    }
    throw this.#deny(request, caller, refusal(caller, name, permission));
  }

  /** False if the caller's token has expired or was revoked since `admit` accepted it. */
  isValid(caller: Caller): boolean {
    const secret = this.#bearerTokens.get(caller);
    return secret === undefined || this.#deps.tokenOf?.(secret).kind === "caller";
  }

  #deny(
    { name, socket, requestId }: AdmissionRequest,
    caller: Caller,
    error: MasterError,
  ): MasterError {
    const peer = peerNameOf(socket);
    this.#deps.onDenied?.({ name, caller, peer, requestId: requestId?.() ?? "", error });
    return error;
  }

  /**
   * A valid token has priority over the connection's certificate. An `Authorization` header without
   * a quidditch token (prefix `qm_`) is ignored, because OpenSearch clients and scrapers send their
   * credentials to every server.
   */
  #tokenCaller(request: AdmissionRequest): Caller | undefined {
    const [, secret] = /^Bearer +(qm_\S*) *$/i.exec(request.field("authorization") ?? "") ?? [];
    const { tokenOf } = this.#deps;
    if (secret === undefined || tokenOf === undefined) return undefined;
    const verdict = tokenOf(secret);
    if (verdict.kind === "caller") {
      this.#bearerTokens.set(verdict.caller, secret);
      return verdict.caller;
    }
    const isExpired = verdict.kind === "expired";
    const caller: Caller = {
      name: isExpired ? verdict.name : "unknown token",
      via: "token",
      roles: [],
    };
    const text = isExpired
      ? `the token ${verdict.name} has expired: create a new one`
      : "this token is unknown: it was revoked, or belongs to another cluster";
    throw this.#deny(request, caller, new MasterError("unauthenticated", text));
  }

  #isForwardedWithoutTls(caller: Caller, { socket, field }: AdmissionRequest): boolean {
    const { isUnsecuredMember } = this.#deps;
    const { remoteAddress } = socket as { remoteAddress?: string };
    return (
      caller === this.#plainCaller &&
      remoteAddress !== undefined &&
      field(forwardedMarker) !== undefined &&
      isUnsecuredMember?.(remoteAddress) === true
    );
  }
}

function refusal(caller: Caller, name: string, permission: Permission | undefined): MasterError {
  if (permission === undefined || permission === "open") {
    const text = `${name} has no entry in the permission table, so it cannot be called`;
    return new MasterError("permission_denied", text);
  }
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

const rateLimitedPermissions: readonly Permission[] = ["index", "operate", "administer"];

/**
 * Limits the changes that each client can request. The limit is higher than what a cluster can
 * process, so it stops only faulty programs. Neither reads nor the reports of data nodes are
 * limited.
 */
export class ChangeRates {
  readonly #clock: Pick<Clock, "monotonicMs">;
  readonly #buckets = new TokenBuckets(changesPerCaller);

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /**
   * Counts the request, and returns an error if it exceeds the limit. Anonymous clients are
   * identified by the remote address of `connection`.
   */
  refusalOf(
    { via, name, isMember }: Caller,
    permission: Permission,
    connection: object,
  ): MasterError | undefined {
    // Other masters are not limited, because they forward the requests of many clients.
    if (!rateLimitedPermissions.includes(permission) || isMember === true) return undefined;
    const { remoteAddress } = connection as { readonly remoteAddress?: string };
    const isNamed = via === "certificate" || via === "token";
    const who = isNamed ? `${via} ${name}` : (remoteAddress ?? "an unknown client");
    if (this.#buckets.take(who, this.#clock.monotonicMs())) return undefined;
    const { burst, perSecond } = changesPerCaller;
    const text =
      `${who} exceeds the limit of ${String(burst)} changes at once and ${String(perSecond)} ` +
      "changes per second: wait 1 s";
    return new MasterError("overloaded", text, { retryAfterMs: 1000 });
  }
}
