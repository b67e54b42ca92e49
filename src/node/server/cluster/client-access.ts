/** Identifies the clients of this node with the help of a master, and checks their permissions. */
import { accessRoles } from "../../../common/base/access-role.js";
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
  plainCaller,
} from "../../../common/security/access/callers.js";
import { accessCacheCountMax, accessCacheMs, accessCacheMsMax, accessCheckMs } from "../limits.js";

interface Verified {
  readonly access: Pick<Access, "name" | "roles" | "rejection">;
  /** Time at which the node has asked for it. */
  readonly atMs: number;
}

/** Longer secrets are invalid. The limit keeps the cache small. */
const secretLengthMax = 100;

export class ClientAccess {
  readonly #ask: (secret: string) => Promise<Verified["access"]>;
  readonly #clock: Clock;
  /** By secret. */
  readonly #tokens: Cache<Verified>;
  /** The valid tokens, the oldest first. Unknown tokens must not displace them in an outage. */
  readonly #confirmed = new Map<string, Verified>();
  /** These roles come from the configuration of the masters, so no request waits for newer ones. */
  #plain: Verified["access"] | undefined;

  /** @param ask Calls GetAccess. */
  constructor(ask: (secret: string) => Promise<Verified["access"]>, clock: Clock) {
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
    if (!isAllowed(caller, permission)) throw denialOf(caller, name, permission);
    return caller;
  }

  /** A token has priority over a certificate. @throws MasterError */
  async callerOf({ connected, secret }: Credentials): Promise<Caller> {
    if (secret === undefined) {
      return connected ?? plainCaller(rolesOf(this.#plain ?? (await this.#fetchPlain())));
    }
    const { access } = await this.#verified(secret.slice(0, secretLengthMax));
    if (access.rejection !== "") throw new MasterError("unauthenticated", access.rejection);
    return { name: access.name, via: "token", roles: rolesOf(access) };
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
        return this.#note(secret, { access: await this.#ask(secret), atMs });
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
