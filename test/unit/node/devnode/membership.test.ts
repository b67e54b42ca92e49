import { fileURLToPath } from "node:url";

import { status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import { exitCode, FatalError } from "../../../../src/common/base/errors.js";
import type { LogFields } from "../../../../src/common/base/log.js";
import { CallError } from "../../../../src/node/library/call-error.js";
import { ConnectionError } from "../../../../src/node/library/network/connection-problems.js";
import { Masters } from "../../../../src/node/library/network/masters.js";
import {
  keepMembership,
  membershipTimes,
} from "../../../../src/node/library/network/membership.js";
import { systemClock } from "../../../../src/common/host/system-clock.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { FakeMaster } from "../../../support/devnode/fake-master.js";
import { LocalDevNodes } from "../../../support/devnode/local-dev-nodes.js";

let harness: LocalDevNodes;

beforeEach(async () => {
  harness = await LocalDevNodes.open();
});

afterEach(() => harness.close());

describe("a data node", () => {
  it("registers its attributes, then sends heartbeats", async () => {
    const node = await harness.startNode("n1", {
      tier: "hot",
      maxShards: 7,
      labels: { zone: "a" },
    });
    const { master } = harness;
    await master.until(() => master.heartbeatNodeIds.length >= 2);
    expect(await node.registered()).toBe(true);
    expect(master.registrations).toHaveLength(1);
    expect(master.registrations[0]).toMatchObject({
      node_id: "n1",
      node_type: "NODE_TYPE_DATA",
      bind_addr: "127.0.0.1",
      grpc_port: node.port,
      attributes: { storage_tier: "hot", max_shards: 7, labels: { zone: "a" } },
      capabilities: ["empty_replicas", "fencing", "index_uuids", "peer_recovery"],
    });
  });

  it("retries its registration until a leader accepts it", async () => {
    const { master } = harness;
    master.responses.register = status.FAILED_PRECONDITION;
    const node = await harness.startNode("n1");
    await master.until(() => master.registrations.length >= 5);
    master.responses.register = "ok";
    expect(await node.registered()).toBe(true);
  });

  it("logs each distinct registration error once, however often it retries", async () => {
    const logged: string[] = [];
    const logger = { ...silentLogger, warn: ({ event }: LogFields) => void logged.push(event) };
    const ending = new AbortController();
    let triesCount = 0;
    const call = (): Promise<never> => {
      triesCount += 1;
      if (triesCount === 5) ending.abort();
      return Promise.reject(new CallError(status.UNAVAILABLE, triesCount < 3 ? "away" : "full"));
    };
    await keepMembership(
      {
        masters: { call } as unknown as Masters,
        clock: systemClock,
        logger,
        times: { ...membershipTimes, registerRetryMs: 1 },
        request: () => ({}),
        stats: () => Promise.resolve(undefined),
        onRegistered: () => undefined,
      },
      ending.signal,
    );
    expect({ triesCount, logged }).toEqual({
      triesCount: 5,
      logged: ["register-failed", "register-failed"],
    });
  });

  it.each([
    [
      "exits if none of the configured addresses is a master's gRPC port",
      [true, true],
      exitCode.config,
    ],
    [
      "keeps trying to register if only some configured addresses are not gRPC ports",
      [true, false],
      undefined,
    ],
  ])("%s", async (_name, areWrong, exit) => {
    const ending = new AbortController();
    let callsCount = 0;
    const links = areWrong.map((isWrong) => ({
      call: (): Promise<never> => {
        callsCount += 1;
        if (callsCount === 9) ending.abort();
        const explanation = { reason: "m1:9400 does not speak gRPC", remedy: "correct it" };
        return Promise.reject(new ConnectionError(status.UNAVAILABLE, explanation, isWrong));
      },
      probe: () => Promise.resolve(),
      close: () => undefined,
    }));
    const ended = keepMembership(
      {
        masters: new Masters(links, systemClock),
        clock: systemClock,
        logger: silentLogger,
        times: { ...membershipTimes, registerRetryMs: 1 },
        request: () => ({}),
        stats: () => Promise.resolve(undefined),
        onRegistered: () => undefined,
      },
      ending.signal,
    );
    const message = "m1:9400 does not speak gRPC: correct it";
    if (exit === undefined) await ended;
    else await expect(ended).rejects.toMatchObject({ exit, message });
    expect(callsCount).toBe(exit === undefined ? 9 : 2);
  });

  it("probes each master that it is not currently using, one after the other", async () => {
    const called: string[] = [];
    const links = ["m1", "m2", "m3"].map((name) => ({
      call: () => {
        called.push(name);
        return Promise.reject(new CallError(status.UNAVAILABLE, "away"));
      },
      probe: () => Promise.resolve(),
      close: () => undefined,
    }));
    const masters = new Masters(links, systemClock);
    const { signal } = new AbortController();
    for (let n = 0; n < 3; n += 1) {
      await masters.checkOther({}, { deadlineMs: 1, signal }).catch(() => undefined);
    }
    expect(called).toEqual(["m2", "m3", "m2"]);
    expect(masters.current).toBe(links[0]);
  });

  it("fails with a clear message if --data-dir is a file", async () => {
    const dataDir = fileURLToPath(import.meta.url);
    await expect(harness.startNode("n1", { dataDir })).rejects.toMatchObject({
      exit: exitCode.config,
      message: `--data-dir ${dataDir}: cannot create a directory there (EEXIST); choose another path`,
    });
  });

  it("registers again after an unacknowledged heartbeat or a master restart", async () => {
    const { master } = harness;
    await harness.startNode("n1");
    await master.until(() => master.heartbeatNodeIds.length > 0);
    master.responses.heartbeat = "not-acknowledged";
    await master.until(() => master.registrations.length >= 2);
    master.responses.heartbeat = "ok";
    const seen = master.heartbeatNodeIds.length;
    await master.until(() => master.heartbeatNodeIds.length > seen + 1);
    const before = master.registrations.length;
    master.stop();
    await master.start();
    await master.until(() => master.registrations.length > before);
  });

  it("does not register again if heartbeats fail because there is no leader", async () => {
    const { master } = harness;
    await harness.startNode("n1");
    master.responses.heartbeat = status.FAILED_PRECONDITION;
    await master.until(() => master.heartbeatNodeIds.length >= 4);
    expect(master.registrations).toHaveLength(1);
  });

  it("switches to another master when one is down", async () => {
    const other = new FakeMaster();
    await other.start();
    const { master } = harness;
    const masters = [master.address, other.address];
    await harness.startNode("n1", { masters });
    await master.until(() => master.heartbeatNodeIds.length > 0);
    master.stop();
    await other.until(() => other.heartbeatNodeIds.length > 0);
    expect(other.registrations).toHaveLength(1);
    other.stop();
  });

  it("unregisters when it is stopped, but not when it is killed", async () => {
    const { master } = harness;
    const stopped = await harness.startNode("n1");
    const killed = await harness.startNode("n2");
    await Promise.all([stopped.registered(), killed.registered()]);
    await Promise.all([stopped.stop(), killed.kill()]);
    expect(master.unregisteredNodeIds).toEqual(["n1"]);
    // Another process may be this node by now: the good-bye is this one's only.
    expect(master.processUuidOf("n1")).toBeTruthy();
    expect(master.unregistrations[0]?.process_uuid).toBe(master.processUuidOf("n1"));
  });

  it("does not unregister at shutdown if its registration was never accepted", async () => {
    const { master } = harness;
    master.responses.register = status.ABORTED;
    const node = await harness.startNode("n1");
    await master.until(() => master.registrations.length > 0);
    await node.stop();
    expect(master.unregisteredNodeIds).toEqual([]);
  });

  it("sends no heartbeats while fault injection makes it hang", async () => {
    const { master } = harness;
    const node = await harness.startNode("n1");
    await node.registered();
    node.setFaults({ hang: true });
    const other = await harness.startNode("n2");
    const beats = (id: string): number =>
      master.heartbeatNodeIds.filter((one) => one === id).length;
    // Whatever was on its way before the fault is in by the time the other one speaks twice.
    await master.until(() => beats("n2") >= 2);
    const before = beats("n1");
    await master.until(() => beats("n2") >= 6);
    expect(beats("n1")).toBe(before);
    await other.stop();
  });

  it("does not start on a port that is taken", async () => {
    const node = await harness.startNode("n1");
    await expect(harness.startNode("n2", { grpcPort: node.port })).rejects.toThrow(FatalError);
  });
});

describe("a node that imitates the Go data node (--mode go)", () => {
  it("registers once, without capabilities, and sends no heartbeats", async () => {
    const { master } = harness;
    const node = await harness.startNode("go", { mode: "go" });
    expect(await node.registered()).toBe(true);
    expect(master.registrations).toHaveLength(1);
    expect(master.registrations[0]).toMatchObject({ capabilities: [], node_id: "go" });
    const other = await harness.startNode("n1");
    await master.until(() => master.heartbeatNodeIds.length >= 5);
    expect(master.heartbeatNodeIds).not.toContain("go");
    await other.stop();
  });

  it.each([
    [
      "tries to register three times if the master returns FAILED_PRECONDITION",
      status.FAILED_PRECONDITION,
      3,
    ],
    ["does not retry a registration that fails with UNAVAILABLE", status.UNAVAILABLE, 1],
    ["does not retry a registration that fails with INTERNAL", status.INTERNAL, 1],
  ])("%s", async (_, code, tries) => {
    harness.master.responses.register = code;
    const node = await harness.startNode("go", { mode: "go" });
    expect(await node.registered()).toBe(false);
    expect(harness.master.registrations).toHaveLength(tries);
  });

  it("stops trying to register if no master is reachable", async () => {
    harness.master.stop();
    const node = await harness.startNode("go", { mode: "go" });
    expect(await node.registered()).toBe(false);
  });

  it("unregisters when it is stopped", async () => {
    const node = await harness.startNode("go", { mode: "go" });
    await node.registered();
    await node.stop();
    expect(harness.master.unregisteredNodeIds).toEqual(["go"]);
  });
});
