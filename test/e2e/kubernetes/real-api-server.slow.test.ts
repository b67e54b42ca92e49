import { it } from "vitest";
import { KubeClient } from "../../../src/master/kubernetes/client/client.js";
import { systemClock } from "../../../src/common/host/system-clock.js";
import { apiServerSkipReason, RealServer } from "../../support/kubernetes/real-server.js";
import { realUntil } from "../../support/kubernetes/real-time.js";
import { apiServerContract } from "./api-server.suite.js";

if (apiServerSkipReason === undefined) {
  apiServerContract("real", async () => {
    const server = await RealServer.start();
    const api = new KubeClient(server.access, systemClock);
    return {
      api,
      settle: (call) => call,
      until: realUntil,
      compact: async () => {
        await server.compact();
        // The API server has its own cache, which keeps versions longer than etcd.
        await server.kill("api");
        await server.restart("api");
      },
      close: async () => {
        api.close();
        await server.close();
      },
    };
  });
} else {
  it("the real API server behaves like the simulated API server", (context) => {
    context.skip(apiServerSkipReason);
  });
}
