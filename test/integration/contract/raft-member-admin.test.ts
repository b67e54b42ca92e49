/** The members of our Raft are administered as the capability promises. */
import { SimCluster } from "../../support/cluster/sim-cluster.js";
import { memberAdminContract } from "./member-admin.suite.js";

memberAdminContract("raft", async () => {
  const cluster = await SimCluster.formed({ size: 3 });
  return {
    admins: cluster.founderIndexes.map((at) => cluster.admin(at)),
    newcomer: async () => {
      await cluster.startJoining(3);
      return cluster.addressOf(3);
    },
    settle: (call) => cluster.settle(call),
    stop: (at) => cluster.stop(at),
    close: () => cluster.close(),
  };
});
