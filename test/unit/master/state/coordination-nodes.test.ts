import { describe, expect, it } from "vitest";
import { addressFindings } from "../../../../src/master/api/findings/address-findings.js";
import type { NodeRegister } from "../../../../src/master/state/commands/nodes.js";
import {
  delaysEndMs,
  primariesAllowedAtMs,
} from "../../../../src/master/state/nodes/coordination-nodes.js";
import { configure } from "../../../support/placement/rule-inputs.js";
import { nodeOffline, nodeRegister } from "../../../support/state/commands.js";
import { StateFixture } from "../../../support/state/state-fixture.js";

const setting = "cluster.routing.allocation.coordination_delays";
const hourMs = 3_600_000;

function register(overrides: Partial<NodeRegister> = {}): NodeRegister {
  return nodeRegister("e1", { engineKind: "sqlite-1", processUuid: "p1", ...overrides });
}

function call(cluster: StateFixture, ageMs = 0): void {
  const { incarnation = 0 } = cluster.state.nodes.get("e1") ?? {};
  cluster.ok({ kind: "node.coordinationCall", epoch: 1, nodeId: "e1", incarnation, ageMs });
}

/** e1 has joined an hour ago, and has received a call. */
function called(): StateFixture {
  const cluster = new StateFixture();
  cluster.upgrade();
  cluster.ok(register());
  call(cluster);
  cluster.nowMs += hourMs;
  return cluster;
}

function waitMs({ state, nowMs }: StateFixture, nodeId = "e1"): number {
  return Math.max(0, primariesAllowedAtMs(state, nodeId) - nowMs);
}

describe("the delay before a newly joined node receives primaries", () => {
  it("is 35 s after each start of the node's process", () => {
    const cluster = called();
    cluster.ok(register());
    expect(waitMs(cluster)).toBe(0);
    cluster.ok(register({ processUuid: "p2" }));
    expect(waitMs(cluster)).toBe(35_000);
    cluster.ok(nodeRegister("go1"));
    expect(waitMs(cluster, "go1")).toBe(35_000);
  });

  it.each(["lost", "stopped"])(
    "outlasts gRPC's reconnect backoff if the node had been %s",
    (cause) => {
      // gRPC starts with 1 s, multiplies by 1.6 up to 120 s, and varies each pause by a fifth.
      let shortestAbsenceMs = 0;
      for (let pauseMs = 1_000, attempt = 0; attempt < 14; attempt += 1) {
        const cluster = called();
        cluster.ok(
          cause === "lost" ? nodeOffline("e1") : { kind: "node.unregister", nodeId: "e1" },
        );
        cluster.nowMs += Math.round(shortestAbsenceMs);
        cluster.ok(cause === "lost" ? nodeOffline("e1", { status: "healthy" }) : register());
        expect(waitMs(cluster)).toBeGreaterThanOrEqual(Math.max(35_000, 1.2 * pauseMs));
        expect(waitMs(cluster)).toBeLessThanOrEqual(150_000);
        shortestAbsenceMs += 0.8 * pauseMs;
        pauseMs = Math.min(1.6 * pauseMs, 120_000);
      }
    },
  );

  it("is skipped if no coordinating node has been active for a day", () => {
    const cluster = called();
    call(cluster);
    const { version } = cluster.state;
    cluster.nowMs += hourMs - 1_000;
    call(cluster);
    expect(cluster.state.version).toBe(version);
    expect(Math.floor((delaysEndMs(cluster.state) - cluster.nowMs) / hourMs)).toBe(24);
    cluster.nowMs += 25 * hourMs;
    cluster.ok(register({ processUuid: "p2" }));
    expect(waitMs(cluster)).toBe(0);
  });

  it("can be forced on or off with a cluster setting", () => {
    const cluster = new StateFixture();
    cluster.upgrade();
    cluster.ok(register());
    expect(waitMs(cluster)).toBe(0);
    configure(cluster, { [setting]: "on" });
    expect(waitMs(cluster)).toBeGreaterThan(34_000);
    call(cluster);
    configure(cluster, { [setting]: "off" });
    expect(waitMs(cluster)).toBe(0);
  });

  it("also applies during a rolling upgrade", () => {
    const cluster = new StateFixture();
    configure(cluster, { [setting]: "on" });
    cluster.ok(nodeRegister("n1"));
    expect(cluster.state.nodes.get("n1")).not.toHaveProperty("reachableAtMs");
    expect(waitMs(cluster, "n1")).toBe(35_000);
  });
});

describe("the warning that a data node has changed its address", () => {
  const textsOf = (cluster: StateFixture): string[] =>
    addressFindings(cluster).map(({ text }) => text);

  function moved(): StateFixture {
    const cluster = called();
    cluster.ok({ kind: "node.unregister", nodeId: "e1" });
    cluster.ok(register({ bindAddr: "10.0.0.2" }));
    return cluster;
  }

  it("names the affected node", () => {
    expect(addressFindings(moved())).toMatchObject([
      { kind: "node_address_changed", subjects: ["e1"] },
    ]);
  });

  it("is cleared once a coordinating node uses the new address", () => {
    const cluster = moved();
    cluster.ok({ kind: "node.unregister", nodeId: "e1" });
    cluster.ok(register({ bindAddr: "10.0.0.2" }));
    call(cluster, 60_000);
    expect(textsOf(cluster)).toEqual([
      "Data node e1 has moved from 10.0.0.1:9303 to 10.0.0.2:9303",
    ]);
    call(cluster);
    expect(textsOf(cluster)).toEqual([]);
  });

  it("is not cleared by a request to an old address", () => {
    const cluster = moved();
    cluster.ok(register({ bindAddr: "10.0.0.3" }));
    const stale = { epoch: 1, nodeId: "e1", incarnation: 1, ageMs: 0 };
    cluster.rejects({ kind: "node.coordinationCall", ...stale }, "wrong_state");
    expect(textsOf(cluster)).toEqual([
      "Data node e1 has moved from 10.0.0.1:9303 to 10.0.0.3:9303",
    ]);
  });

  it("is cleared once it is obsolete or disabled", () => {
    const [back, later, off] = [moved(), moved(), moved()];
    back.ok(register());
    configure(later, { [setting]: "on" });
    later.nowMs += 24 * hourMs;
    configure(off, { [setting]: "off" });
    expect([back, later, off].map(textsOf)).toEqual([[], [], []]);
  });
});
