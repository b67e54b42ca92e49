/** Sets `Ready=Unknown` in the QuidditchCluster while no leader keeps its status current. */
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { ControlPlane } from "../../cluster/control-plane.js";
import { customPath } from "../client/paths.js";
import type { KubeApi } from "../client/types.js";
import { type Condition, fieldManager, timeText } from "./kube-object.js";
import { limits } from "./limits.js";

interface MissingLeaderDeps {
  readonly controlPlane: Pick<ControlPlane, "leader" | "onLeaderChange">;
  readonly kube: Pick<KubeApi, "call">;
  readonly clock: Clock;
  readonly namespace: string;
  readonly clusterName: string;
  readonly nodeId: string;
  readonly onBug: (thrown: unknown) => void;
}

interface Status {
  readonly reportedAt?: string;
  readonly epoch?: number;
  readonly conditions?: readonly Condition[];
}

export class MissingLeader {
  readonly #deps: MissingLeaderDeps;
  #timer: TimerHandle;
  /** An older CustomResourceDefinition has no time of the report. Then this limits the writes. */
  #isMarked = false;
  /** The epoch of this master, until it learns of a later leader. 0 if there is none. */
  #ledEpoch = 0;

  constructor(deps: MissingLeaderDeps) {
    this.#deps = deps;
    this.#timer = this.#checkLater();
    // Continues after `close`, because a master can still become the leader while it stops.
    deps.controlPlane.onLeaderChange(({ isSelf, nodeId, epoch }) => {
      if (nodeId !== "") this.#ledEpoch = isSelf ? epoch : 0;
    });
  }

  close(): void {
    this.#timer.cancel();
  }

  /** For a master that stops. It can be repeated, and acts once for each of its epochs. */
  async noteStop(): Promise<void> {
    const ledEpoch = this.#ledEpoch;
    this.#ledEpoch = 0;
    if (ledEpoch === 0) return;
    const message = `the leader ${this.#deps.nodeId} has stopped, and no other master has taken over`;
    // If several masters stop together, the last leader may not have reported yet.
    const isDue = ({ epoch = 0 }: Status): boolean => epoch <= ledEpoch;
    // A last report that is still under way makes the first attempt fail.
    const status = await this.#mark(message, isDue, limits.stopCallMs);
    if (status === 409) await this.#mark(message, isDue, limits.stopCallMs);
  }

  #checkLater(): TimerHandle {
    const { controlPlane, clock, nodeId, onBug } = this.#deps;
    return clock.after(limits.reportMs / 2, () => {
      this.#timer = this.#checkLater();
      const hasLeader = controlPlane.leader().nodeId !== "";
      this.#isMarked &&= !hasLeader;
      if (hasLeader || this.#isMarked) return;
      // A master that is cut off must not contradict a leader that still reports.
      const isOld = ({ reportedAt = "" }: Status): boolean =>
        !(clock.wallMs() - Date.parse(reportedAt) < 2 * limits.reportMs);
      this.#mark(`the master ${nodeId} has no leader`, isOld, limits.callTimeoutMs).catch(onBug);
    });
  }

  /** Returns the HTTP status of the write, or undefined if there was none. */
  async #mark(
    message: string,
    isDue: (status: Status) => boolean,
    timeoutMs: number,
  ): Promise<number | undefined> {
    const { kube, clock, namespace, clusterName } = this.#deps;
    const path = customPath(namespace, "quidditchclusters");
    try {
      const { items } = (await kube.call("GET", path, { timeoutMs })).body;
      const object = items?.find(({ metadata }) => metadata?.name === clusterName);
      const status = (object?.status ?? {}) as Status;
      const ready = status.conditions?.find(({ type }) => type === "Ready");
      this.#isMarked = ready?.status === "Unknown";
      if (ready === undefined || this.#isMarked || !isDue(status)) return undefined;
      const lastTransitionTime = timeText(clock.wallMs());
      const unknown = { status: "Unknown", reason: "NoLeader", message, lastTransitionTime };
      const conditions = status.conditions?.map((one) =>
        one === ready ? { ...one, ...unknown } : one,
      );
      const body = {
        metadata: { resourceVersion: object?.metadata?.resourceVersion },
        status: { conditions, health: null, leader: null },
      };
      const target = `${path}/${clusterName}/status?fieldManager=${fieldManager}`;
      const response = await kube.call("PATCH", target, { body, timeoutMs });
      this.#isMarked = response.status === 200;
      return response.status;
    } catch (thrown) {
      // While the API is down, kubectl cannot show an old status either.
      if (!(thrown instanceof MasterError)) throw thrown;
      return undefined;
    }
  }
}
