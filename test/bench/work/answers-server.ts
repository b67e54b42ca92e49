/** An HTTP server over the state of 20 data nodes with 2,000 copies, and no cluster. */
import { createHttpServer } from "../../../src/master/api/http/server.js";
import { FakeControlPlane } from "../../support/fake-control-plane.js";
import { testDeps } from "../../support/api/grpc-harness.js";
import { VirtualClock } from "../../support/virtual-clock.js";
import { surfacesState } from "../surfaces/large-state.js";

const nodesCount = 20;

const clock = new VirtualClock();
const controlPlane = new FakeControlPlane(clock);
controlPlane.state = surfacesState(nodesCount, 9_000);
const server = createHttpServer({ host: "127.0.0.1", port: 0 }, testDeps(controlPlane, clock));
process.send?.({ port: await server.bind() });
