/** Requests that reach the HTTP server while it stops. */
import { once } from "node:events";
import { Agent, get } from "node:http";
import type { Socket } from "node:net";

import { beforeEach, expect, it, onTestFinished } from "vitest";

import { createHttpServer, type HttpServer } from "../../../../src/master/api/http/server.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { testDeps } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

let server: HttpServer;
let port: number;
let agent: Agent;
let clock: VirtualClock;
let controlPlane: FakeControlPlane;

beforeEach(async () => {
  clock = new VirtualClock();
  controlPlane = new FakeControlPlane(clock);
  const deps = testDeps(controlPlane, clock);
  server = createHttpServer({ host: "127.0.0.1", port: 0 }, deps);
  port = await server.bind();
  // One connection, which stays open between requests.
  agent = new Agent({ keepAlive: true, maxSockets: 1 });
  onTestFinished(async () => {
    agent.destroy();
    await server.stop(0);
  });
});

interface Answer {
  readonly status: number | undefined;
  readonly connection: string | undefined;
  readonly socket: Socket;
}

function ask(path: string, through = agent): Promise<Answer> {
  return new Promise((resolve, reject) => {
    get({ port, path, agent: through }, (response) => {
      const { statusCode: status, headers, socket } = response;
      response.resume().on("end", () => {
        resolve({ status, connection: headers.connection, socket });
      });
    }).on("error", reject);
  });
}

it("during shutdown, the HTTP server answers one last request on an idle keep-alive connection", async () => {
  expect((await ask("/livez")).connection).toBe("keep-alive");
  const stopped = server.stop(5000);
  const last = await ask("/livez");
  expect(last.status).toBe(200);
  expect(last.connection).toBe("close");
  await stopped;
  await expect(ask("/livez")).rejects.toThrow("ECONNREFUSED");
});

it("during shutdown, the HTTP server answers a request that was already in progress", async () => {
  const { socket: idle } = await ask("/livez");
  controlPlane.hasLeader = false;
  const slow = ask("/_cluster/state", new Agent());
  await controlPlane.untilCallWaits();
  const stopped = server.stop(5000);
  await once(idle, "close");
  clock.advanceSync(60_000);
  expect((await slow).status).toBe(503);
  await stopped;
});

it("during shutdown, the HTTP server aborts a request that outlasts the grace period", async () => {
  controlPlane.hasLeader = false;
  const slow = ask("/_cluster/state").catch(String);
  await controlPlane.untilCallWaits();
  await server.stop(50);
  expect(await slow).toContain("hang up");
});
