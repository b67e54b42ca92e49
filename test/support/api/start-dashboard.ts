/** Serves the dashboard of a fake, fully upgraded cluster until the test ends. */
import { expect, onTestFinished } from "vitest";

import { EventJournal } from "../../../src/master/api/event-journal.js";
import { createHttpServer } from "../../../src/master/api/http/server.js";
import type { NodeRegister } from "../../../src/master/state/commands/nodes.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { FakeControlPlane } from "../fake-control-plane.js";
import { nodeRegister } from "../state/commands.js";
import { VirtualClock } from "../virtual-clock.js";
import { AllocationSetup } from "./allocation-setup.js";
import { testDeps } from "./grpc-harness.js";

export interface RunningDashboard {
  readonly clock: VirtualClock;
  readonly controlPlane: FakeControlPlane;
  readonly setup: AllocationSetup;
  readonly journal: EventJournal;
  readonly deps: ReturnType<typeof testDeps>;
  /** Sends a GET request for a path relative to `/_dashboard/`. */
  readonly request: (path: string) => Promise<Response>;
  /** Like `request`, but requires success and returns the body. */
  readonly get: <Body>(path: string) => Promise<Body>;
}

export async function startDashboard(): Promise<RunningDashboard> {
  const clock = new VirtualClock();
  const controlPlane = new FakeControlPlane(clock);
  const setup = new AllocationSetup(controlPlane);
  setup.commit({ kind: "cluster.upgrade", featureVersion: featureVersionMax });
  const cursorPrefix = "run";
  const journal = new EventJournal(cursorPrefix);
  const deps = { ...testDeps(controlPlane, clock), journal };
  const server = createHttpServer({ host: "127.0.0.1", port: 0 }, deps);
  const port = await server.bind();
  onTestFinished(() => server.stop(0));
  const request = (path: string): Promise<Response> =>
    fetch(`http://127.0.0.1:${String(port)}/_dashboard/${path}`);
  const get = async <Body>(path: string): Promise<Body> => {
    const response = await request(path);
    expect(response.status).toBe(200);
    return (await response.json()) as Body;
  };
  return { clock, controlPlane, setup, journal, deps, request, get };
}

/** Returns the command that registers a data node with these labels, on a separate host. */
export function labelledNode(nodeId: string, labels: Record<string, string>): NodeRegister {
  const command = nodeRegister(nodeId, { bindAddr: `${nodeId}.test` });
  return { ...command, attributes: { ...command.attributes, labels } };
}
