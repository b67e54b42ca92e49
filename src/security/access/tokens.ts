/**
 * Creates and checks the secrets of access tokens. The cluster state only contains their hashes.
 * Each member uses the state that it has applied, so a revocation takes effect there with a short
 * delay.
 */
import { hash, randomBytes, timingSafeEqual } from "node:crypto";

import type { Clock } from "../../base/clock.js";
import { PersistentMap } from "../../base/persistent-map.js";
import type { AccessToken } from "../../state/access-token.js";
import type { ClusterState } from "../../state/model.js";
import type { Caller } from "./callers.js";

export type TokenVerdict =
  | { readonly kind: "caller"; readonly caller: Caller }
  | { readonly kind: "expired"; readonly name: string }
  | { readonly kind: "unknown" };

interface KnownSecret {
  readonly hash: Buffer;
  /** Expiry in the cluster state. 0 means never. */
  readonly expiresAtMs: number;
  /** Expiry on the monotonic clock, calculated when this process first read the secret. */
  readonly dueAtMs: number;
  readonly token: AccessToken;
}

const secretForm = /^qm_[A-Za-z0-9_-]{43}$/;
const secretBytes = 32;
/** The prefix of a hash finds a secret. The whole hashes are compared in constant time. */
const prefixLength = 8;

/**
 * Time after the expiry at which the wall clock ends a token, even if the monotonic clock has not.
 * The monotonic clock stops while a machine is suspended.
 */
const doubtMs = 24 * 3_600_000;

export function newSecret(): string {
  return `qm_${randomBytes(secretBytes).toString("base64url")}`;
}

export function hashOfSecret(secret: string): string {
  return hash("sha256", secret, "hex");
}

/** Resolves secrets to callers, without expiring tokens early if the wall clock jumps by hours. */
export class TokenReader {
  readonly #clock: Pick<Clock, "wallMs" | "monotonicMs">;
  #tokens = PersistentMap.empty<AccessToken>();
  #byPrefix: ReadonlyMap<string, readonly KnownSecret[]> = new Map();

  constructor(clock: Pick<Clock, "wallMs" | "monotonicMs">) {
    this.#clock = clock;
  }

  /** Fast enough for every call. */
  tokenOf({ tokens }: Pick<ClusterState, "tokens">, secret: string): TokenVerdict {
    if (tokens.size === 0 || !secretForm.test(secret)) return { kind: "unknown" };
    if (tokens !== this.#tokens) this.#follow(tokens);
    const digits = hashOfSecret(secret);
    const known = this.#find(digits);
    if (known === undefined) return { kind: "unknown" };
    const { name, role } = known.token;
    if (this.#isOver(known)) return { kind: "expired", name };
    const caller: Caller = { name, via: "token", roles: [role] };
    return { kind: "caller", caller: role === "node" ? { ...caller, nodeId: name } : caller };
  }

  #find(digits: string): KnownSecret | undefined {
    const shown = Buffer.from(digits, "hex");
    const candidates = this.#byPrefix.get(digits.slice(0, prefixLength)) ?? [];
    return candidates.find((one) => timingSafeEqual(one.hash, shown));
  }

  #isOver({ expiresAtMs, dueAtMs }: KnownSecret): boolean {
    if (expiresAtMs === 0) return false;
    const clock = this.#clock;
    return clock.monotonicMs() >= dueAtMs || clock.wallMs() >= expiresAtMs + doubtMs;
  }

  #follow(tokens: PersistentMap<AccessToken>): void {
    const byPrefix = new Map<string, KnownSecret[]>();
    for (const token of tokens.values()) {
      for (const { hash: digits, expiresAtMs } of token.former === undefined
        ? [token]
        : [token, token.former]) {
        const before = this.#find(digits);
        const isSame = before?.expiresAtMs === expiresAtMs;
        const dueAtMs = isSame ? before.dueAtMs : this.#dueAtMs(expiresAtMs, token.createdAtMs);
        const secret = { hash: Buffer.from(digits, "hex"), expiresAtMs, dueAtMs, token };
        const prefix = digits.slice(0, prefixLength);
        byPrefix.set(prefix, [...(byPrefix.get(prefix) ?? []), secret]);
      }
    }
    this.#tokens = tokens;
    this.#byPrefix = byPrefix;
  }

  /**
   * The remaining time cannot exceed the lifetime, even if this clock is behind that of the leader.
   */
  #dueAtMs(expiresAtMs: number, sinceMs: number): number {
    const leftMs = Math.min(expiresAtMs - this.#clock.wallMs(), expiresAtMs - sinceMs);
    return this.#clock.monotonicMs() + leftMs;
  }
}
