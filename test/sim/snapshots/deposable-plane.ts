/** The control plane of a leader that can lose its quorum without noticing. */
import type { Clock } from "../../../src/common/base/clock.js";
import { MasterError } from "../../../src/common/base/errors.js";
import type {
  ControlPlane,
  ReadView,
  Subscription,
} from "../../../src/master/cluster/control-plane.js";
import { pause } from "../../../src/common/host/pause.js";

const quorumWaitMs = 1000;

interface DeposablePlane extends ControlPlane {
  /** Freezes the state and the role of this member. All its calls to the quorum then fail. */
  depose(): void;
}

export function deposablePlane(plane: Required<ControlPlane>, clock: Clock): DeposablePlane {
  let frozen: ReadView | undefined;
  const subscriptions: Subscription[] = [];
  const subscribe = (open: () => Subscription): Subscription => {
    const subscription = frozen ? { close: () => undefined } : open();
    subscriptions.push(subscription);
    return subscription;
  };
  const fail = async (): Promise<never> => {
    await pause(clock, quorumWaitMs);
    throw new MasterError("no_leader", "no quorum responds");
  };
  return {
    depose: () => {
      frozen = plane.local();
      for (const subscription of subscriptions) subscription.close();
    },
    local: () => frozen ?? plane.local(),
    leader: () => frozen?.leader ?? plane.leader(),
    nowMs: () => plane.nowMs(),
    propose: (command, options) => (frozen ? fail() : plane.propose(command, options)),
    read: (consistency, options) => (frozen ? fail() : plane.read(consistency, options)),
    confirmLeadership: async (...parameters) => !frozen && plane.confirmLeadership(...parameters),
    watch: (version, sink) => subscribe(() => plane.watch(version, sink)),
    onLeaderChange: (listener) => subscribe(() => plane.onLeaderChange(listener)),
    completeCommands: (complete) => subscribe(() => plane.completeCommands(complete)),
  };
}
