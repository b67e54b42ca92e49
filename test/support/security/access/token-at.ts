/** Checks a secret with a new token reader, which first sees all tokens at `nowMs`. */
import { TokenReader, type TokenVerdict } from "../../../../src/security/access/tokens.js";
import type { ClusterState } from "../../../../src/state/model/model.js";

export function tokenAt(state: ClusterState, secret: string, nowMs: number): TokenVerdict {
  const now = (): number => nowMs;
  return new TokenReader({ wallMs: now, monotonicMs: now }).tokenOf(state, secret);
}
