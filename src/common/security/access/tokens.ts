/**
 * Creates and checks the secrets of access tokens. The cluster state only contains their hashes.
 * Each master checks secrets against its own copy of that state, so a revocation reaches each
 * master with a short delay.
 */
import { hash, randomBytes, timingSafeEqual } from "node:crypto";

import { accessRoles, limitedRoleOf } from "../../base/access-role.js";
import { assertDefined } from "../../base/assert.js";
import type { Clock } from "../../base/clock.js";
import { PersistentMap } from "../../base/persistent-map.js";
import type { AccessToken } from "../../model/access-token.js";
import type { ClusterState } from "../../model/model.js";
import type { Caller } from "./callers.js";

export type TokenVerdict =
  | { readonly kind: "caller"; readonly caller: Caller }
  | { readonly kind: "expired"; readonly name: string }
  | { readonly kind: "unknown" };

interface KnownSecret {
  readonly hash: Buffer;
  /** Wall clock time of the expiry as stored in the cluster state, or 0 for never. */
  readonly expiresAtMs: number;
  /** Expiry on the monotonic clock, calculated when this process first read the secret. */
  readonly dueAtMs: number;
  readonly token: AccessToken;
}

const secretPattern = /^qm_[A-Za-z0-9_-]{43}$/;
const secretBytes = 32;
/** Secrets are looked up by a prefix of their hash. Whole hashes are compared in constant time. */
const prefixLength = 8;

/**
 * Tokens expire by the monotonic clock, which stops while a machine is suspended. So a token also
 * expires once the wall clock is this far past its expiry.
 */
const wallClockGraceMs = 24 * 3_600_000;

export function newSecret(): string {
  return `qm_${randomBytes(secretBytes).toString("base64url")}`;
}

export function hashOfSecret(secret: string): string {
  return hash("sha256", secret, "hex");
}

function callerOf({ name, role, limits }: AccessToken): Caller {
  const caller: Caller = { name, via: "token", roles: [] };
  if (limits !== undefined) {
    const limited = assertDefined(limitedRoleOf(role), "only these roles have limits");
    return { ...caller, limits: { ...limits, role: limited } };
  }
  const roles = accessRoles.filter((one) => one === role);
  return role === "node" ? { ...caller, roles, nodeId: name } : { ...caller, roles };
}

/** Resolves secrets to callers, without expiring tokens early if the wall clock jumps by hours. */
export class TokenReader {
  readonly #clock: Pick<Clock, "wallMs" | "monotonicMs">;
  #tokens = PersistentMap.empty<AccessToken>();
  #byPrefix: ReadonlyMap<string, readonly KnownSecret[]> = new Map();

  constructor(clock: Pick<Clock, "wallMs" | "monotonicMs">) {
    this.#clock = clock;
  }

  /** Looks up the token of a secret, and is fast enough to run for every request. */
  tokenOf({ tokens }: Pick<ClusterState, "tokens">, secret: string): TokenVerdict {
    if (tokens.size === 0 || !secretPattern.test(secret)) return { kind: "unknown" };
    if (tokens !== this.#tokens) this.#rebuildIndex(tokens);
    const hexHash = hashOfSecret(secret);
    const known = this.#find(hexHash);
    if (known === undefined) return { kind: "unknown" };
    if (this.#isExpired(known)) return { kind: "expired", name: known.token.name };
    return { kind: "caller", caller: callerOf(known.token) };
  }

  #find(hexHash: string): KnownSecret | undefined {
    const presented = Buffer.from(hexHash, "hex");
    const candidates = this.#byPrefix.get(hexHash.slice(0, prefixLength)) ?? [];
    return candidates.find((one) => timingSafeEqual(one.hash, presented));
  }

  #isExpired({ expiresAtMs, dueAtMs }: KnownSecret): boolean {
    if (expiresAtMs === 0) return false;
    const clock = this.#clock;
    return clock.monotonicMs() >= dueAtMs || clock.wallMs() >= expiresAtMs + wallClockGraceMs;
  }

  #rebuildIndex(tokens: PersistentMap<AccessToken>): void {
    const byPrefix = new Map<string, KnownSecret[]>();
    for (const token of tokens.values()) {
      // After a rotation, the previous secret (`former`) stays valid until its own expiry.
      for (const { hash: hexHash, expiresAtMs } of token.former === undefined
        ? [token]
        : [token, token.former]) {
        // A known secret keeps its monotonic expiry, which clock jumps must not move.
        const before = this.#find(hexHash);
        const isSameExpiry = before?.expiresAtMs === expiresAtMs;
        const dueAtMs = isSameExpiry
          ? before.dueAtMs
          : this.#dueAtMs(expiresAtMs, token.createdAtMs);
        const secret = { hash: Buffer.from(hexHash, "hex"), expiresAtMs, dueAtMs, token };
        const prefix = hexHash.slice(0, prefixLength);
        byPrefix.set(prefix, [...(byPrefix.get(prefix) ?? []), secret]);
      }
    }
    this.#tokens = tokens;
    this.#byPrefix = byPrefix;
  }

  /**
   * Converts the expiry to monotonic time. The remaining time is capped at the token's whole
   * lifetime, in case the wall clock of this member is behind that of the leader.
   */
  #dueAtMs(expiresAtMs: number, createdAtMs: number): number {
    const leftMs = Math.min(expiresAtMs - this.#clock.wallMs(), expiresAtMs - createdAtMs);
    return this.#clock.monotonicMs() + leftMs;
  }
}
