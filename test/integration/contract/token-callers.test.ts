/**
 * Callers with a token, which is checked for each call on every listener until it expires or is
 * revoked.
 */
import { Metadata, status } from "@grpc/grpc-js";
import { afterEach, describe, expect, it } from "vitest";

import { hashOfSecret, newSecret } from "../../../src/common/security/access/tokens.js";
import { tokenAt } from "../../support/security/access/token-at.js";
import { Admission } from "../../../src/master/api/admission.js";
import { createHttpServer } from "../../../src/master/api/http/server.js";
import { tokenCheckIntervalMs } from "../../../src/master/api/limits.js";
import type { TokenSet } from "../../../src/master/state/commands/tokens.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { GrpcHarness } from "../../support/api/grpc-harness.js";
import { tokenSet } from "../../support/state/commands.js";

const ends: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

/** A server that grants no role to plain-text callers without a token. */
async function started(): Promise<GrpcHarness> {
  const harness: GrpcHarness = new GrpcHarness({
    admission: new Admission({
      plainRoles: [],
      tokenOf: (secret) =>
        tokenAt(harness.controlPlane.state, secret, harness.controlPlane.nowMs()),
    }),
  });
  harness.controlPlane.accept({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  await harness.start();
  ends.push(() => harness.stop());
  return harness;
}

/** Creates a token, and returns the header that carries it. */
function tokenFor({ controlPlane }: GrpcHarness, name: string, more: Partial<TokenSet>): string {
  const secret = newSecret();
  controlPlane.accept({ ...tokenSet(name, "0", more), hash: hashOfSecret(secret) });
  return `Bearer ${secret}`;
}

function shown(authorization: string): { readonly metadata: Metadata } {
  const metadata = new Metadata();
  metadata.set("authorization", authorization);
  return { metadata };
}

describe("access tokens over gRPC", () => {
  it("a valid token grants its role, and an invalid one grants nothing", async () => {
    const harness = await started();
    const reader = tokenFor(harness, "grafana", {});
    const old = tokenFor(harness, "old", { expiresAtMs: 1_700_000_100_000 });
    const node = tokenFor(harness, "node-1", { role: "node" });
    const ask = async (
      authorization: string,
      ...call: Parameters<GrpcHarness["call"]>
    ): Promise<string> => {
      const { error } = await harness.call(call[0], call[1], shown(authorization));
      return error === undefined ? "taken" : `${status[error.code]}: ${error.details}`;
    };
    const other = { node_id: "node-2" };
    expect(await ask(reader, "GetClusterState", {})).toBe("taken");
    expect(await ask(reader, "DeleteIndex", { index_name: "a" })).toMatch(/^PERMISSION.*grafana/);
    expect(await ask(old, "GetClusterState", {})).toMatch(
      /^UNAUTHENTICATED: the token old has exp/,
    );
    expect(await ask(`Bearer ${newSecret()}`, "GetClusterState", {})).toMatch(/^UNAUTHENTICATED/);
    expect(await ask("Basic YWRtaW46YWRtaW4=", "GetClusterState", {})).toMatch(/^PERMISSION/);
    expect(await ask(node, "UnregisterNode", { node_id: "node-1" })).toBe("taken");
    expect(await ask(node, "UnregisterNode", other)).toMatch(
      /^PERMISSION.*only for data node node-1, not/,
    );
  });

  it("a watch ends when its token is revoked", async () => {
    const harness = await started();
    const { metadata } = shown(tokenFor(harness, "grafana", {}));
    const watch = harness.client.WatchClusterState({}, metadata);
    const ended = new Promise((resolve) => {
      watch.on("error", resolve);
    });
    await new Promise((resolve) => {
      watch.once("metadata", resolve);
    });
    harness.clock.advanceSync(tokenCheckIntervalMs);
    harness.controlPlane.accept({ kind: "token.delete", name: "grafana" });
    harness.clock.advanceSync(tokenCheckIntervalMs);
    expect(await ended).toMatchObject({
      code: status.UNAUTHENTICATED,
      details: "the token grafana has expired or was revoked",
    });
  });
});

it("an HTTP caller may use only the routes that its access token's role allows", async () => {
  const harness = await started();
  const server = createHttpServer({ host: "127.0.0.1", port: 0 }, harness.deps);
  const port = await server.bind();
  ends.push(() => server.stop(1_000));
  const authorization = tokenFor(harness, "prometheus", { role: "metrics" });
  const ask = async (path: string, headers: Record<string, string>): Promise<number> =>
    (await fetch(`http://127.0.0.1:${String(port)}${path}`, { headers })).status;
  expect(await ask("/metrics", { authorization })).toBe(200);
  expect(await ask("/_cat/nodes?local", { authorization })).toBe(403);
  expect(await ask("/metrics", { authorization: `Bearer ${newSecret()}` })).toBe(401);
  expect(await ask("/livez", { authorization: `Bearer ${newSecret()}` })).toBe(200);
});
