/** Clients that know only the address of a load balancer follow a move of the cluster. */
import { once } from "node:events";
import { Agent, type IncomingMessage, request } from "node:http";
import { connect as connectHttp2 } from "node:http2";
import { type AddressInfo, connect, createServer } from "node:net";

import { credentials, status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";

import { createHttpServer } from "../../../../src/master/api/http/server.js";
import { retirementCheckMs, retirementWarningMs } from "../../../../src/master/api/limits.js";
import { logRetirement } from "../../../../src/master/api/retirement.js";
import { MasterError } from "../../../../src/common/base/errors.js";
import { MasterClient } from "../../../../src/cli/connection/master-client.js";
import { unknownLeader } from "../../../../src/master/cluster/control-plane.js";
import { movedError } from "../../../../src/master/cluster/machine/machine.js";
import { systemClock } from "../../../../src/common/host/system-clock.js";
import { unaryCall } from "../../../../src/common/net/protocol/grpc-client.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { type Backend, backendField } from "../../../../src/common/model/model.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { RecordedTerminal } from "../../../support/cli/recorded-terminal.js";
import { runAdminCommand } from "../../../support/cli/run-admin-command.js";
import { eventually } from "../../../support/processes.js";
import { indexCreate } from "../../../support/state/commands.js";

const view = { backend: "raft", isDone: true, text: "done" } as const;
const moveAdmin = {
  isMoving: false,
  move: () => Promise.resolve(view),
  cancel: () => Promise.resolve(view),
};
const creation = { index_name: "books", settings: { number_of_shards: 1 } };
let old: GrpcHarness;

beforeEach(async () => {
  moveAdmin.isMoving = false;
  old = new GrpcHarness({ moveAdmin });
  await old.start();
});

afterEach(() => old.stop());

function move(to: Backend, phase: "closed" | "finished"): void {
  const { controlPlane } = old;
  const backendMove = { id: 1, to, phase, atMs: 0 };
  controlPlane.state = { ...controlPlane.state, ...backendField(to), backendMove };
  moveAdmin.isMoving = phase === "closed";
  controlPlane.setLeader({ ...unknownLeader, movedTo: to });
}

function passChecks(count = 1): void {
  for (let n = 0; n < count; n += 1) old.clock.advanceSync(retirementCheckMs);
}

async function startSuccessor(): Promise<GrpcHarness> {
  const successor = new GrpcHarness();
  await successor.start();
  onTestFinished(() => successor.stop());
  return successor;
}

/** Like a Kubernetes Service, it chooses a master only for a new connection. */
async function startBalancer(portOf: () => number): Promise<string> {
  const server = createServer((socket) => {
    const target = connect(portOf(), "127.0.0.1");
    socket.pipe(target).pipe(socket);
    socket.on("error", () => target.destroy());
    target.on("error", () => socket.destroy());
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return `127.0.0.1:${String((server.address() as AddressInfo).port)}`;
}

describe.each(["raft", "kubernetes"] as const)(
  "moving a cluster to new masters (%s backend)",
  (to) => {
    const moved = {
      code: status.UNAVAILABLE,
      errorCode: "cluster_moved",
      text: movedError(to).message,
    };

    it("an old master rejects changes but serves stale reads during the move", async () => {
      move(to, "closed");
      passChecks();
      old.controlPlane.failures.push(movedError(to));
      expect(await old.refused("CreateIndex", creation)).toEqual(moved);
      expect((await old.ok("GetClusterState", {})).stale).toBe(true);
    });

    it("an old master rejects reads and data node heartbeats after the move", async () => {
      const { leaderView } = old.controlPlane;
      move(to, "finished");
      expect(await old.refused("GetClusterState", {})).toEqual(moved);
      expect(await old.refused("GetIndexMetadata", { index_name: "newer" })).toEqual(moved);
      expect(await old.refused("NodeHeartbeat", { node_id: "n1" })).toEqual(moved);
      old.controlPlane.setLeader(leaderView);
      expect((await old.ok("GetClusterState", {})).cluster_uuid).toBe("cluster-uuid");
    });

    it("an old master ends all watches after the move", async () => {
      const { version } = old.controlPlane.state;
      const first = old.watch({});
      await first.untilVersion(version);
      move(to, "closed");
      passChecks();
      expect(old.controlPlane.watchCount).toBe(1);
      move(to, "finished");
      passChecks();
      for (const watch of [first, old.watch({ from_version: version + 5 })]) {
        await watch.until(({ endError }) => endError !== undefined);
        expect(watch.endError).toMatchObject({ code: moved.code, details: moved.text });
      }
    });

    it("a client behind a load balancer reconnects until it reaches a new master", async () => {
      const successor = await startSuccessor();
      successor.controlPlane.accept(indexCreate("newer"));
      const ports = [old.port, old.port, old.port];
      const address = await startBalancer(() => ports.shift() ?? successor.port);
      const client = new wire.MasterService(address, credentials.createInsecure());
      onTestFinished(() => {
        client.close();
      });
      const { GetClusterState, GetIndexMetadata } = wire.MasterService.service;
      await unaryCall(client, GetClusterState, { request: {}, deadline: Infinity });
      move(to, "finished");
      const { metadata } = await eventually("the new master responds", () => {
        passChecks();
        const call = { request: { index_name: "newer" }, deadline: Infinity };
        return unaryCall(client, GetIndexMetadata, call);
      });
      expect(metadata?.index_name).toBe("newer");
    });

    it("an old master logs a single warning about being replaced", () => {
      const subscription = logRetirement(old.deps);
      move(to, "finished");
      passChecks((3 * retirementWarningMs) / retirementCheckMs);
      subscription.close();
      expect(old.deps.log.lines.filter(({ level }) => level === "warn")).toEqual([
        { level: "warn", fields: { event: "master-retired", movedTo: to } },
      ]);
    });
  },
);

it("a write fails with UNAVAILABLE while the cluster migrates to new masters", async () => {
  move("kubernetes", "closed");
  expect((await old.refused("CreateIndex", creation)).code).toBe(status.UNAVAILABLE);
});

it("an old master sends GOAWAY on idle connections after the cluster has moved to new masters", async () => {
  const session = connectHttp2(`http://127.0.0.1:${String(old.port)}`);
  onTestFinished(() => {
    session.destroy();
  });
  let code: number | undefined;
  session.on("goaway", (sent: number) => (code = sent));
  move("raft", "finished");
  await eventually("GOAWAY arrives", () => {
    passChecks();
    return code;
  });
  expect(code).toBe(0);
});

it("the CLI skips a replaced master when it sends a write", async () => {
  const successor = await startSuccessor();
  const endpoints = [old, successor].map(({ port }) => `127.0.0.1:${String(port)}`);
  const client = new MasterClient(endpoints, systemClock);
  onTestFinished(() => {
    client.close();
  });
  move("raft", "finished");
  expect((await client.read("MoveCluster", { to: "raft" }, 20_000)).text).toBe("done");
  await client.changeNow("CreateIndex", creation, { budgetMs: 20_000, checkCommand: "status" });
  expect(successor.controlPlane.state.indices.has("books")).toBe(true);
});

it("the 'status' command needs only one response to detect that the masters have been replaced", async () => {
  move("kubernetes", "finished");
  const reports = [await old.deps.findings(false)];
  Object.assign(old.deps, {
    findings: () => {
      const report = reports.pop();
      return report ? Promise.resolve(report) : Promise.reject(new MasterError("deadline", "late"));
    },
  });
  const args = ["status", "--endpoint", `127.0.0.1:${String(old.port)}`];
  const context = { clock: VirtualClock.skippingWaits(), terminal: new RecordedTerminal() };
  await expect(runAdminCommand(args, context)).rejects.toThrow("no longer serve the cluster");
});

it("an old master rejects HTTP writes during and after a migration to new masters", async () => {
  const server = createHttpServer({ host: "127.0.0.1", port: 0 }, old.deps);
  const port = await server.bind();
  const agent = new Agent({ keepAlive: true });
  onTestFinished(() => server.stop(0));
  const send = async (method: string, path: string): Promise<string> => {
    const sent = request({ host: "127.0.0.1", port, agent, method, path }).end();
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    await response.toArray();
    return `${String(response.statusCode)} ${String(response.headers.connection)}`;
  };
  move("kubernetes", "closed");
  expect(await send("PUT", "/books")).toBe("503 keep-alive");
  expect(await send("GET", "/books")).toBe("404 keep-alive");
  move("kubernetes", "finished");
  passChecks();
  await eventually(
    "the pool is empty",
    () => Object.keys(agent.freeSockets).length === 0 || undefined,
  );
  expect(await send("PUT", "/books")).toBe("503 close");
  expect(await send("GET", "/books")).toBe("503 close");
  for (const path of ["/livez", "/metrics", "/_cluster/state?local=true"]) {
    expect(await send("GET", path)).toBe("200 close");
  }
});
