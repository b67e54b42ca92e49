/**
 * Tests access tokens: creation, rotation with a period in which two secrets are valid, and
 * revocation.
 */
import { describe, expect, it } from "vitest";
import { PersistentMap } from "../../../../src/common/base/persistent-map.js";
import type { AccessToken } from "../../../../src/common/model/access-token.js";
import type { Command } from "../../../../src/master/state/commands.js";
import type { TokenSet } from "../../../../src/master/state/commands/tokens.js";
import { limits } from "../../../../src/common/model/limits.js";
import { tokenSet } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const [a, b, c] = ["a".repeat(64), "b".repeat(64), "c".repeat(64)];

function upgraded(): StateFixture {
  const cluster = new StateFixture();
  cluster.upgrade();
  return cluster;
}

function token(cluster: StateFixture, name: string): AccessToken | undefined {
  return cluster.state.tokens.get(name);
}

describe("access tokens", () => {
  it("a token is stored by name, without its secret, until it is revoked", () => {
    const cluster = upgraded();
    cluster.ok(tokenSet("ci", "a", { expiresAtMs: 90_000 }));
    const made = { name: "ci", role: "reader", hash: a, createdBy: "ann" };
    const times = { createdAtMs: cluster.nowMs, expiresAtMs: 90_000 };
    expect(token(cluster, "ci")).toStrictEqual({ ...made, ...times });
    cluster.ok({ kind: "token.delete", name: "ci" });
    expect(cluster.state.tokens.size).toBe(0);
    const why = cluster.rejects({ kind: "token.delete", name: "ci" }, "token_not_found");
    expect(why.message).toContain("token list");
  });

  it.each<readonly [string, Partial<TokenSet>, number | undefined]>([
    ["stays valid for the requested grace period", { formerUntilMs: 5_000 }, 5_000],
    ["never gets a later expiry than it had before", { formerUntilMs: 9_000 }, 8_000],
    ["expires no later than the new secret", { formerUntilMs: 7_000, expiresAtMs: 6_000 }, 6_000],
    ["is dropped if no grace period is requested", {}, undefined],
    ["is dropped if the grace period has already ended", { formerUntilMs: 1 }, undefined],
  ])("after a token is rotated, its old secret %s", (_, overrides, expiresAtMs) => {
    const cluster = upgraded();
    cluster.ok(tokenSet("ci", "a", { expiresAtMs: 8_000 }));
    cluster.ok(tokenSet("ci", "b", overrides));
    const former = expiresAtMs === undefined ? undefined : { hash: a, expiresAtMs };
    expect(token(cluster, "ci")).toMatchObject({ hash: b });
    expect(token(cluster, "ci")?.former).toEqual(former);
    cluster.ok(tokenSet("ci", "c", { formerUntilMs: 5_500 }));
    expect(token(cluster, "ci")).toMatchObject({ hash: c, former: { hash: b } });
  });

  it("a rotation with a grace period cannot change a token's role", () => {
    const cluster = upgraded();
    cluster.ok(tokenSet("ci", "a"));
    const raised = tokenSet("ci", "b", { role: "admin", formerUntilMs: 60_000 });
    expect(cluster.rejects(raised, "wrong_state").message).toContain("--overlap 0s");
    cluster.ok({ ...raised, formerUntilMs: 0 });
    expect(token(cluster, "ci")).toMatchObject({ role: "admin", hash: b });
  });

  it.each(["admin", "coordination", "metrics", "node"] as const)(
    "the advice for indices and the role %s depends on where the indices come from",
    (role) => {
      const cluster = upgraded();
      const adviceFor = (command: Command): string =>
        cluster.rejects(command, "invalid_argument").message.split(". ").at(-1) ?? "";
      const indices = ["logs-*"];
      cluster.ok(tokenSet("web", "a", { role: "shipper", indices }));
      cluster.ok(tokenSet("ops", "b", { role }));
      for (const name of ["new", "web", "ops"])
        expect(adviceFor(tokenSet(name, "c", { role, indices }))).toContain("omit --index");
      expect(adviceFor(tokenSet("web", "c", { role }))).toContain("revoke the token first");
      expect(adviceFor({ kind: "token.limit", name: "ops", indices })).toContain("Create a token");
    },
  );

  it("creating or rotating a token fails if the new secret is already in use", () => {
    const cluster = upgraded();
    cluster.ok(tokenSet("ci", "a"));
    cluster.ok(tokenSet("ci", "b", { formerUntilMs: 60_000 }));
    for (const secret of ["a", "b"]) cluster.rejects(tokenSet("x", secret), "invalid_argument");
    cluster.rejects(tokenSet("ci", "b"), "invalid_argument");
  });

  it("at the maximum number of tokens, a new token is accepted only in place of an expired one", () => {
    const cluster = upgraded();
    const many = Array.from({ length: limits.tokensCountMax }, (_, at): [string, AccessToken] => {
      const name = `t${String(at)}`;
      const hash = String(at).padStart(64, "0");
      const times = { createdAtMs: 1, expiresAtMs: at === 7 ? 900 : at === 8 ? 800 : 0 };
      return [name, { name, role: "reader", hash, createdBy: "", ...times }];
    });
    const full = { ...cluster.state, tokens: PersistentMap.from(many) };
    const filled = StateFixture.from(full);
    filled.ok(tokenSet("one", "a"));
    filled.ok(tokenSet("two", "b"));
    expect([filled.state.tokens.has("t7"), filled.state.tokens.has("t8")]).toEqual([false, false]);
    expect(filled.rejects(tokenSet("three", "c"), "limit_exceeded").message).toContain("revoke");
  });

  it.each<readonly [string, Partial<TokenSet>, string]>([
    ["an empty name", { name: "" }, "empty"],
    ["a space in its name", { name: "a b" }, "must consist of"],
    ["an overlong name", { name: "x".repeat(256) }, "at most 255"],
    ["an unhashed secret", { hash: "qm_secret" }, "must be a SHA-256"],
    ["an uppercase hash", { hash: "A".repeat(64) }, "must be a SHA-256"],
    ["an expiry in the past", { expiresAtMs: 3 }, "expiry of token [ci] is in the past"],
    ["an overlong creator name", { createdBy: "x".repeat(129) }, "creator"],
  ])("a token with %s is rejected", (_, overrides, text) => {
    const cluster = upgraded();
    const { message } = cluster.rejects(tokenSet("ci", "a", overrides), "invalid_argument");
    expect(message).toContain(text);
    expect(message).not.toContain("qm_");
  });
});
