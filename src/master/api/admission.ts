/**
 * Authenticates and authorizes each request of the gRPC and HTTP servers, before its body is read,
 * and limits the rate at which each client can request changes.
 */
import type { Duplex } from "node:stream";

import type { AccessRole } from "../../common/base/access-role.js";
import {
  type Caller,
  connectionCaller,
  denialOf,
  isAllowed,
  isLimited,
  nobody,
  type Permission,
  plainCaller,
  secretOf,
  unsecuredMember,
} from "../../common/security/access/callers.js";
import type { TokenVerdict } from "../../common/security/access/tokens.js";
import { MasterError } from "../../common/base/errors.js";
import { peerNameOf } from "../../common/base/host-port.js";
import {
  clientAddressField,
  clientChainField,
  forwardedMarker,
} from "../../common/rest/request-origin.js";
import type { Clock } from "../../common/base/clock.js";
import { TokenBuckets } from "../../common/base/token-buckets.js";
import { changesPerCaller } from "./limits.js";
import { routeDenialOf } from "../../common/security/access/limited-routes.js";

export interface AdmissionRequest {
  readonly socket: Duplex;
  /** Returns the value of a request header, or undefined if the request lacks it. */
  readonly field: (name: string) => string | undefined;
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
  /** The setting that lets a client without credentials use all indices, if there is one. */
  readonly openingSetting?: string | undefined;
  readonly tokenOf?: (secret: string) => TokenVerdict;
  /** Checks the value of the header `clientChainField`. */
  readonly certifiedClient?: (chain: string) => Caller | undefined;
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
    const caller = this.#tokenCaller(request) ?? this.#forwardedCaller(connected, request);
    const denial = isLimited(caller) ? routeDenialOf(caller, name) : undefined;
    if (denial !== undefined) throw this.#deny(request, caller, denial);
    if (permission !== undefined) {
      if (isLimited(caller) || isAllowed(caller, permission)) {
        const refused = this.#deps.rates?.refusalOf(caller, permission, socket);
        if (refused === undefined) return caller;
        throw this.#deny(request, caller, refused);
      }
      if (this.#isForwardedWithoutTls(caller, request)) return unsecuredMember;
    }
    throw this.#deny(request, caller, refusal(caller, name, permission));
  }

  get openingSetting(): string | undefined {
    return this.#deps.openingSetting;
  }

  /** Returns the caller that has this secret, or a caller without TLS if the secret is empty. */
  identify(secret: string): TokenVerdict {
    if (secret === "") return { kind: "caller", caller: this.#plainCaller };
    return this.#deps.tokenOf?.(secret) ?? { kind: "unknown" };
  }

  /** False if the caller's token has expired, or was revoked or limited, since `admit` accepted it. */
  isValid(caller: Caller): boolean {
    const secret = this.#bearerTokens.get(caller);
    if (secret === undefined) return true;
    const verdict = this.#deps.tokenOf?.(secret);
    return (
      verdict?.kind === "caller" && verdict.caller.limits?.revision === caller.limits?.revision
    );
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

  /** A request that a data node forwards never has the permissions of the node. */
  #forwardedCaller(connected: Caller, request: AdmissionRequest): Caller {
    if (connected.nodeId === undefined) return connected;
    if (request.field(clientAddressField) === undefined) return connected;
    const client = this.#deps.certifiedClient?.(request.field(clientChainField) ?? "");
    if (client !== undefined) return client;
    const text =
      `the masters do not accept the certificate that ${connected.name} has received: it is ` +
      "revoked, expired, of another CA, or not that of a client; use a valid certificate or a token";
    throw this.#deny(request, nobody, new MasterError("unauthenticated", text));
  }

  /** A valid token has priority over the connection's certificate. */
  #tokenCaller(request: AdmissionRequest): Caller | undefined {
    const secret = secretOf(request.field("authorization"));
    const { tokenOf } = this.#deps;
    if (secret === undefined || tokenOf === undefined) return undefined;
    const verdict = tokenOf(secret);
    if (verdict.kind === "caller") {
      this.#bearerTokens.set(verdict.caller, secret);
      return verdict.caller;
    }
    const caller: Caller = {
      name: verdict.kind === "expired" ? verdict.name : "unknown token",
      via: "token",
      roles: [],
    };
    throw this.#deny(
      request,
      caller,
      new MasterError("unauthenticated", invalidTokenText(verdict)),
    );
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

export function invalidTokenText(verdict: Exclude<TokenVerdict, { kind: "caller" }>): string {
  return verdict.kind === "expired"
    ? `the token ${verdict.name} has expired: create a new one`
    : "this token is unknown: it was mistyped or revoked, or belongs to another cluster";
}

function refusal(caller: Caller, name: string, permission: Permission | undefined): MasterError {
  if (permission !== undefined && permission !== "open") return denialOf(caller, name, permission);
  const text = `${name} has no entry in the permission table, so it cannot be called`;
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
