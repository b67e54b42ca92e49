/** Identifies the clients of this node with the help of a master, and checks their permissions. */
import { accessRoles, limitedRoleOf } from "../../../common/base/access-role.js";
import { Cache } from "../../../common/base/cache.js";
import type { Clock } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import { pause } from "../../../common/host/pause.js";
import type { GetAccessResponse__Output as Access } from "../../../common/generated/quidditch/master/GetAccessResponse.js";
import { textOf } from "../../library/call-error.js";
import type { Credentials, NodePermission } from "../../library/network/call-access.js";
import {
  type Caller,
  denialOf,
  isAllowed,
  isLimited,
  plainCaller,
} from "../../../common/security/access/callers.js";
import { accessCacheCountMax, accessCacheMs, accessCacheMsMax, accessCheckMs } from "../limits.js";
import { routeDenialOf } from "../../../common/security/access/limited-routes.js";
import type { Denials } from "./denials.js";

interface Verified {
  readonly access: Pick<Access, "name" | "roles" | "rejection"> & Partial<Pick<Access, "limits">>;
  /** The same object for all requests with this secret. */
  readonly caller: Caller;
  /** Time at which the node has asked for it. */
  readonly atMs: number;
}

/** Longer secrets are invalid. The limit keeps the cache small. */
const secretLengthMax = 100;

export class ClientAccess {
  readonly #ask: (secret: string) => Promise<Verified["access"]>;
  readonly #clock: Clock;
  readonly #denials: Pick<Denials, "add"> | undefined;
  /** By secret. */
  readonly #tokens: Cache<Verified>;
  /** The valid tokens, the oldest first. Unknown tokens must not displace them in an outage. */
  readonly #confirmed = new Map<string, Verified>();
  /** These roles come from the configuration of the masters, so no request waits for newer ones. */
  #plain: Verified["access"] | undefined;

  /** @param ask Calls GetAccess. */
  constructor(
    ask: (secret: string) => Promise<Verified["access"]>,
    clock: Clock,
    denials?: Pick<Denials, "add">,
  ) {
    this.#denials = denials;
    this.#ask = ask;
    this.#clock = clock;
    this.#tokens = new Cache(clock, { ttlMs: accessCacheMs, countMax: accessCacheCountMax });
  }

  /** @throws MasterError if the client lacks the permission for the method or route `name`. */
  async require(
    credentials: Credentials,
    name: string,
    permission: NodePermission,
  ): Promise<Caller> {
    const caller = await this.callerOf(credentials);
    const denial = isLimited(caller)
      ? routeDenialOf(caller, name)
      : !isAllowed(caller, permission) && denialOf(caller, name, permission);
    if (!(denial instanceof MasterError)) return caller;
    this.#denials?.add(denial, caller.via === "nobody" ? "credentials" : "role", credentials.peer);
    throw denial;
  }

  /** A token has priority over a certificate. @throws MasterError */
  async callerOf({ connected, secret, peer }: Credentials): Promise<Caller> {
    if (secret === undefined) {
      return connected ?? plainCaller(rolesOf(this.#plain ?? (await this.#fetchPlain())));
    }
    const { access, caller } = await this.#verified(secret.slice(0, secretLengthMax));
    if (access.rejection === "") return caller;
    const error = new MasterError("unauthenticated", access.rejection);
    this.#denials?.add(error, "credentials", peer);
    throw error;
  }

  /**
   * Fetches the roles of anonymous clients in advance, so that the first request can arrive while
   * the masters are down. Runs until the signal is aborted.
   */
  async keepCurrent(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await this.#fetchPlain().catch(() => undefined);
      await pause(this.#clock, accessCheckMs, signal);
    }
  }

  async #fetchPlain(): Promise<Verified["access"]> {
    this.#plain = (await this.#verified("")).access;
    return this.#plain;
  }

  #verified(secret: string): Promise<Verified> {
    return this.#tokens.get(secret, async (cached) => {
      const atMs = this.#clock.monotonicMs();
      try {
        const access = await this.#ask(secret);
        return this.#note(secret, { access, caller: tokenCallerOf(access), atMs });
      } catch (error) {
        const last = cached ?? this.#confirmed.get(secret);
        if (last !== undefined && atMs - last.atMs < accessCacheMsMax) return last;
        const text = `no master has confirmed the roles of this client: ${textOf(error)}`;
        throw new MasterError("no_leader", text);
      }
    });
  }

  #note(secret: string, verified: Verified): Verified {
    this.#confirmed.delete(secret);
    if (verified.access.rejection === "") this.#confirmed.set(secret, verified);
    const [oldest = ""] = this.#confirmed.keys();
    if (this.#confirmed.size > accessCacheCountMax) this.#confirmed.delete(oldest);
    return verified;
  }
}

function rolesOf({ roles }: Pick<Access, "roles">): Caller["roles"] {
  return accessRoles.filter((role) => roles.includes(role));
}

/** A role that this release does not know has no rights. */
function tokenCallerOf(access: Verified["access"]): Caller {
  const { name, limits } = access;
  const role = limitedRoleOf(limits?.role ?? "");
  return {
    name,
    via: "token",
    roles: rolesOf(access),
    ...(limits && role && { limits: { ...limits, role } }),
  };
}
