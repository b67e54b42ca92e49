/** A secret identifies the holder that it was created for, as long as it is valid. */
import { describe, expect, it } from "vitest";

import {
  hashOfSecret,
  newSecret,
  TokenReader,
} from "../../../../../src/common/security/access/tokens.js";
import { tokenAt } from "../../../../support/security/access/token-at.js";
import { VirtualClock } from "../../../../support/virtual-clock.js";
import { tokenSet } from "../../../../support/state/commands.js";
import { StateFixture } from "../../../../support/state/state-fixture.js";

function clusterWith(
  name: string,
  secret: string,
  role: "reader" | "node" = "reader",
): StateFixture {
  const cluster = new StateFixture();
  cluster.upgrade();
  const expiresAtMs = 10_000;
  cluster.ok(tokenSet(name, "", { hash: hashOfSecret(secret), role, expiresAtMs }));
  return cluster;
}

it("a token's secret authenticates the caller until the token expires", () => {
  const secret = newSecret();
  const { state } = clusterWith("ci", secret);
  const caller = { name: "ci", via: "token", roles: ["reader"] };
  expect(tokenAt(state, secret, 9_999)).toEqual({ kind: "caller", caller });
  expect(tokenAt(state, secret, 10_000)).toEqual({ kind: "expired", name: "ci" });
});

it("a token with the role 'node' identifies the data node whose ID is the token's name", () => {
  const secret = newSecret();
  const { state } = clusterWith("data-1", secret, "node");
  expect(tokenAt(state, secret, 1)).toMatchObject({
    caller: { roles: ["node"], nodeId: "data-1" },
  });
});

it("an empty, altered, hashed or unrelated token secret authenticates no caller", () => {
  const secret = newSecret();
  const { state } = clusterWith("ci", secret);
  const others = ["", "qm_", secret.slice(0, -1), `${secret}a`, ` ${secret}`, newSecret()];
  for (const other of [...others, hashOfSecret(secret), "qm_".padEnd(100_000, "a")]) {
    expect(tokenAt(state, other, 1)).toEqual({ kind: "unknown" });
  }
});

it("a rotated token accepts both its old and its new secret during the grace period", () => {
  const [old, young] = [newSecret(), newSecret()];
  const cluster = clusterWith("ci", old);
  cluster.ok(tokenSet("ci", "", { hash: hashOfSecret(young), formerUntilMs: 5_000 }));
  const kindsAt = (nowMs: number): string[] =>
    [old, young].map((secret) => tokenAt(cluster.state, secret, nowMs).kind);
  expect(kindsAt(4_999)).toEqual(["caller", "caller"]);
  expect(kindsAt(5_000)).toEqual(["expired", "caller"]);
  cluster.ok({ kind: "token.delete", name: "ci" });
  expect(kindsAt(1)).toEqual(["unknown", "unknown"]);
});

describe("token expiry", () => {
  const hourMs = 3_600_000;

  it.each([
    ["forward", hourMs],
    ["backward", -hourMs],
  ])("is not affected if the wall clock jumps %s by one hour", (_, jumpMs) => {
    const [old, young, other] = [newSecret(), newSecret(), newSecret()];
    const clock = new VirtualClock();
    const cluster = new StateFixture();
    cluster.upgrade();
    const reader = new TokenReader(clock);
    const kinds = (): string[] =>
      [old, young].map((secret) => reader.tokenOf(cluster.state, secret).kind);
    const set = (name: string, secret: string, lastsMs: number, overlapMs = 0): void => {
      cluster.nowMs = Math.max(cluster.nowMs, clock.wallMs());
      const expiresAtMs = cluster.nowMs + lastsMs;
      const formerUntilMs = overlapMs === 0 ? 0 : cluster.nowMs + overlapMs;
      cluster.ok(tokenSet(name, "", { hash: hashOfSecret(secret), expiresAtMs, formerUntilMs }));
    };
    set("ci", old, 10 * hourMs);
    set("ci", young, 60_000, 30_000);
    expect(kinds()).toEqual(["caller", "caller"]);
    clock.wallOffsetMs = jumpMs;
    clock.advanceSync(29_000);
    // Another token that comes meanwhile changes nothing of these.
    set("more", other, 60_000);
    expect(kinds()).toEqual(["caller", "caller"]);
    clock.advanceSync(1_000);
    expect(kinds()).toEqual(["expired", "caller"]);
    clock.advanceSync(30_000);
    expect(kinds()).toEqual(["expired", "expired"]);
    expect(reader.tokenOf(cluster.state, other).kind).toBe("caller");
  });

  it("treats a forward clock jump of more than 24 hours as elapsed time", () => {
    const secret = newSecret();
    const clock = new VirtualClock();
    const cluster = new StateFixture();
    cluster.upgrade();
    const expiresAtMs = clock.wallMs() + hourMs;
    cluster.ok(tokenSet("ci", "", { hash: hashOfSecret(secret), expiresAtMs }));
    const reader = new TokenReader(clock);
    expect(reader.tokenOf(cluster.state, secret).kind).toBe("caller");
    clock.wallOffsetMs = 24 * hourMs;
    expect(reader.tokenOf(cluster.state, secret).kind).toBe("caller");
    clock.wallOffsetMs = 25 * hourMs;
    expect(reader.tokenOf(cluster.state, secret).kind).toBe("expired");
  });
});
