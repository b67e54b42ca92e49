/** Commands that create, rotate, limit and revoke access tokens. */
import { counted } from "../../../common/base/counted.js";
import { tokenRoleCodec, isCurrent, type AccessToken } from "../../../common/model/access-token.js";
import { list, natural, optional, string } from "../../../common/model/codec.js";
import type { Draft } from "../draft.js";
import { limits } from "../../../common/model/limits.js";
import { done, rejected, rejection, type CommandResult, type Rejection } from "../outcome.js";
import { invalid, naturalProblem, textProblem, wordProblem } from "../validation.js";
import { indicesProblem, limitsOf, roleProblem } from "../token-limits.js";
import { introducedBy } from "../versions.js";
import type { CommandTable } from "./definition.js";

/** Creates a token, or replaces the secret of the token with this name. */
export interface TokenSet extends Pick<AccessToken, "name" | "role" | "expiresAtMs" | "createdBy"> {
  readonly kind: "token.set";
  /** SHA-256 of the new secret, which itself is never stored. */
  readonly hash: string;
  /**
   * Time until which the former (replaced) secret is also valid. 0 = it becomes invalid
   * immediately.
   */
  readonly formerUntilMs: number;
  /** If omitted, an existing token keeps its indices. */
  readonly indices?: readonly string[];
}

export interface TokenLimit {
  readonly kind: "token.limit";
  readonly name: string;
  readonly indices: readonly string[];
}

export interface TokenDelete {
  readonly kind: "token.delete";
  readonly name: string;
}

const since = introducedBy("tokens", "an access token");
const limitedSince = introducedBy("limitedTokens", "a token with indices");

export const tokenCommands: CommandTable<TokenSet | TokenLimit | TokenDelete> = {
  "token.set": {
    codec: {
      name: string,
      role: tokenRoleCodec,
      hash: string,
      expiresAtMs: natural,
      createdBy: string,
      formerUntilMs: natural,
      indices: optional(list(string)),
    },
    validate: (command) =>
      nameProblem(command.name) ??
      hashProblem(command.hash) ??
      textProblem("creator", command.createdBy, limits.ownerLengthMax) ??
      naturalProblem("expiry", command.expiresAtMs) ??
      naturalProblem("expiry of the former secret", command.formerUntilMs) ??
      (command.indices && indicesProblem(command.indices)),
    apply: setToken,
    since: (state, { role, indices }) =>
      indices !== undefined || role === "shipper" || role === "writer"
        ? limitedSince(state)
        : since(state),
  },
  "token.limit": {
    codec: { name: string, indices: list(string) },
    validate: ({ name, indices }) => nameProblem(name) ?? indicesProblem(indices),
    apply: limitToken,
    since: limitedSince,
  },
  "token.delete": {
    codec: { name: string },
    validate: ({ name }) => wordProblem("token name", name, limits.tokenNameLengthMax),
    apply: deleteToken,
    since,
  },
};

/** Allows only simple characters, because names appear in logs and are typed in commands. */
function nameProblem(name: string): Rejection | undefined {
  const problem = wordProblem("token name", name, limits.tokenNameLengthMax);
  if (problem !== undefined) return problem;
  if (/^[A-Za-z0-9][A-Za-z0-9._@:-]*$/.test(name)) return undefined;
  const allowed = "letters, digits, [.], [_], [-], [@] and [:], and begin with a letter or digit";
  return invalid(`token name [${name}]`, `must consist of ${allowed}`);
}

/** The message does not contain the value, because it may be a secret. */
function hashProblem(hash: string): Rejection | undefined {
  if (/^[0-9a-f]{64}$/.test(hash)) return undefined;
  return invalid("token hash", "must be a SHA-256 in 64 lower-case hexadecimal digits");
}

function setToken(draft: Draft, command: TokenSet): CommandResult {
  const { name, role, hash, expiresAtMs, createdBy } = command;
  const { nowMs } = draft.context;
  const known = draft.before.tokens.get(name);
  const keepsFormerSecret =
    known !== undefined && isCurrent(known, nowMs) && command.formerUntilMs > nowMs;
  const indices = command.indices ?? known?.limits?.indices;
  const why =
    roleProblem(command, indices, roleAdviceFor(command)) ??
    expiryProblem(command, nowMs) ??
    sameSecretProblem(draft, hash) ??
    (keepsFormerSecret ? changedRightsProblem(known, command) : undefined) ??
    (known === undefined ? evictExpiredIfFull(draft) : undefined);
  if (why !== undefined) return rejected(why);
  const limited = indices && { limits: limitsOf(known, { role, indices }, draft.version) };
  const token = { name, role, hash, createdAtMs: nowMs, expiresAtMs, createdBy, ...limited };
  draft.setToken(name, keepsFormerSecret ? { ...token, former: formerOf(known, command) } : token);
  return done();
}

/** Without indices, the command keeps those of the existing token. */
function roleAdviceFor({ indices }: TokenSet): string {
  return indices === undefined
    ? "Choose another name, or revoke the token first"
    : "Choose one of these roles, or omit --index";
}

function limitToken(draft: Draft, { name, indices }: TokenLimit): CommandResult {
  const known = draft.before.tokens.get(name);
  if (known === undefined) return rejected(unknownToken(name));
  const why = roleProblem(known, indices, "Create a token with one of these roles");
  if (why !== undefined) return rejected(why);
  const { role } = known;
  draft.setToken(name, { ...known, limits: limitsOf(known, { role, indices }, draft.version) });
  return done();
}

/**
 * An unknown name is an error, so that an operator who mistypes a name notices that the intended
 * token is still valid.
 */
function deleteToken(draft: Draft, { name }: TokenDelete): CommandResult {
  if (!draft.before.tokens.has(name)) return rejected(unknownToken(name));
  draft.setToken(name, undefined);
  return done();
}

function unknownToken(name: string): Rejection {
  const text = `there is no token [${name}]; \`quidditch-admin token list\` lists all tokens`;
  return rejection("token_not_found", text, { token: name });
}

/** The former secret stays valid until `formerUntilMs`, unless either secret expires earlier. */
function formerOf(known: AccessToken, next: TokenSet): NonNullable<AccessToken["former"]> {
  const ends = [known.expiresAtMs, next.expiresAtMs, next.formerUntilMs];
  return { hash: known.hash, expiresAtMs: Math.min(...ends.filter((endMs) => endMs !== 0)) };
}

function expiryProblem({ name, expiresAtMs }: TokenSet, nowMs: number): Rejection | undefined {
  if (expiresAtMs === 0 || expiresAtMs > nowMs) return undefined;
  const text = `the expiry of token [${name}] is in the past; give a later one, or none`;
  return rejection("invalid_argument", text, { token: name, expiresAtMs, nowMs });
}

/** A secret identifies its token, so no two tokens can have the same secret. */
function sameSecretProblem(draft: Draft, hash: string): Rejection | undefined {
  for (const token of draft.before.tokens.values()) {
    if (token.hash !== hash && token.former?.hash !== hash) continue;
    const text = `token [${token.name}] has the same secret; create another one`;
    return rejection("invalid_argument", text, { token: token.name });
  }
  return undefined;
}

/**
 * A new secret must not change the rights of a token while the former secret stays valid, because
 * both secrets have the same rights.
 */
function changedRightsProblem(known: AccessToken, next: TokenSet): Rejection | undefined {
  const { name, role, limits: before } = known;
  const advice = "revoke the old secret immediately (--overlap 0s), or choose another name";
  if (role !== next.role) {
    const text =
      `token [${name}] has role [${role}]: its old secret cannot stay valid if the role changes to ` +
      `[${next.role}]; ${advice}`;
    return rejection("wrong_state", text, { token: name, role });
  }
  const { indices } = next;
  if (indices === undefined || limitsOf(known, { role, indices }, 0) === before) return undefined;
  const text =
    `token [${name}] exists with other indices, and its old secret would get the new ones. ` +
    `To change them, use \`token update\`. Otherwise, ${advice}`;
  return rejection("wrong_state", text, { token: name });
}

function evictExpiredIfFull(draft: Draft): Rejection | undefined {
  const { tokens } = draft.before;
  if (tokens.size < limits.tokensCountMax) return undefined;
  const { nowMs } = draft.context;
  const expired = tokens.sortedValues().filter((token) => !isCurrent(token, nowMs));
  const [first] = expired.sort((a, b) => a.expiresAtMs - b.expiresAtMs);
  if (first !== undefined) {
    draft.setToken(first.name, undefined);
    return undefined;
  }
  const text = `the cluster has ${counted(tokens.size, "token")}, the maximum; revoke one first`;
  return rejection("limit_exceeded", text, { limit: limits.tokensCountMax });
}
