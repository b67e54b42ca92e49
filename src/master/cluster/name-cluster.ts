/**
 * Proposes `cluster.init`, the first command of a new cluster, which sets its name and UUID. Each
 * new leader proposes it while the state has no UUID; only the first proposal has an effect.
 */
import type { Clock } from "../../common/base/clock.js";
import { crashLaterIfAssertion } from "../../common/base/crash-later.js";
import { MasterError } from "../../common/base/errors.js";
import type { Logger } from "../../common/base/log.js";
import type { Command } from "../state/commands.js";
import type { ControlPlane, LeaderView } from "./control-plane.js";

const proposalTimeoutMs = 5000;
const retryMs = 1000;

export function nameCluster(
  controlPlane: ControlPlane,
  options: {
    readonly clusterName: string;
    readonly clusterUuid: () => string;
    /**
     * Returns the newest feature version (a number that enables new commands and fields) that all
     * initial members support.
     */
    readonly featureVersion?: () => number | undefined;
    readonly log: Logger;
    readonly clock: Clock;
  },
): void {
  const { clusterName, clusterUuid, log, clock } = options;
  const initializeIfLeader = (leader: LeaderView): void => {
    const { state } = controlPlane.local();
    if (!leader.isSelf) return;
    if (state.clusterUuid !== "") {
      if (state.clusterName === clusterName) return;
      log.warn(
        { event: "cluster-name-differs", configured: clusterName, actual: state.clusterName },
        "the configured cluster name has no effect, because the cluster already has a different name",
      );
      return;
    }
    const featureVersion = options.featureVersion?.() ?? 1;
    const command: Command = {
      kind: "cluster.init",
      clusterName,
      clusterUuid: clusterUuid(),
      // Initial members with older releases do not know this field.
      ...(featureVersion === 1 ? {} : { featureVersion }),
    };
    const deadlineMs = clock.monotonicMs() + proposalTimeoutMs;
    controlPlane
      .propose(command, { deadlineMs, origin: "founding", epoch: leader.epoch })
      .catch((thrown: unknown) => {
        crashLaterIfAssertion(thrown, clock);
        const { code, message } = MasterError.from(thrown);
        log.warn({ event: "naming-failed", code }, message);
        clock.after(retryMs, () => {
          const { epoch } = controlPlane.leader();
          if (epoch === leader.epoch) initializeIfLeader(controlPlane.leader());
        });
      });
  };
  controlPlane.onLeaderChange(initializeIfLeader);
}
