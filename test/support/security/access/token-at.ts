/** Finds out if the secret of an access token is valid, expired or unknown at a given time. */
import { TokenReader, type TokenVerdict } from "../../../../src/common/security/access/tokens.js";
import type { ClusterState } from "../../../../src/common/model/model.js";

export function tokenAt(state: ClusterState, secret: string, nowMs: number): TokenVerdict {
  const now = (): number => nowMs;
  return new TokenReader({ wallMs: now, monotonicMs: now }).tokenOf(state, secret);
}
