/** The control plane also keeps its contract on a real API server. */
import { afterAll, beforeAll, describe, it } from "vitest";
import { assertDefined } from "../../../src/common/base/assert.js";
import { RealEnvironment } from "../../support/kubernetes/environments.js";
import { apiServerSkipReason, RealServer } from "../../support/kubernetes/real-server.js";
import { controlPlaneContract } from "./control-plane.suite.js";
import { fixtureOf } from "./kubernetes-fixture.js";

if (apiServerSkipReason === undefined) {
  describe("with a real API server", () => {
    let server: RealServer | undefined;
    beforeAll(async () => {
      server = await RealServer.start();
    }, 90_000);
    afterAll(() => server?.close(), 30_000);
    controlPlaneContract("Kubernetes", (size) =>
      fixtureOf(new RealEnvironment(assertDefined(server, "the API server")), { size }),
    );
  });
} else {
  it("reads, writes, watches and elections work on a real Kubernetes API server", (context) => {
    context.skip(apiServerSkipReason);
  });
}
