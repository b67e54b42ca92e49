/**
 * Removes the finalizers of QuidditchIndex objects while their namespace is being deleted, because
 * the masters are deleted too, and the namespace would wait forever. No index is deleted.
 *
 * Kubernetes begins to delete the objects of a namespace 5 s after the request. Before 1.33, the
 * masters can then lose their rights before they get a signal. So running masters check the
 * namespace regularly, and not only when they stop.
 */
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { MasterError } from "../../../common/base/errors.js";
import type { Logger } from "../../../common/base/log.js";
import type { ControlPlane } from "../../cluster/control-plane.js";
import { customPath, customGroup } from "../client/paths.js";
import { RetryAfterApi } from "../client/retry-after.js";
import type { KubeApi, KubeCallOptions, KubeMetadata, KubeMethod } from "../client/types.js";
import type { KubeResponse } from "../client/types.js";
import { indexFinalizer } from "./index-object.js";
import { fieldManager, isNamespaceTerminating, responseError, viewLabel } from "./kube-object.js";
import { limits } from "./limits.js";

interface FinalizerReleaseDeps {
  readonly controlPlane: Pick<ControlPlane, "leader">;
  readonly kube: KubeApi;
  readonly clock: Clock;
  readonly log: Logger;
  readonly namespace: string;
  readonly onBug: (thrown: unknown) => void;
}

type Call = (
  method: KubeMethod,
  path: string,
  options: Omit<KubeCallOptions, "timeoutMs">,
) => Promise<KubeResponse>;

export class FinalizerRelease {
  readonly #deps: FinalizerReleaseDeps;
  readonly #kube: KubeApi;
  readonly #path: string;
  #timer: TimerHandle;
  #isClosed = false;

  constructor(deps: FinalizerReleaseDeps) {
    this.#deps = deps;
    this.#kube = new RetryAfterApi(deps.kube, deps.clock);
    this.#path = customPath(deps.namespace, "quidditchindices");
    this.#timer = this.#checkLater();
  }

  /** Checks the namespace a last time. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer.cancel();
    await this.#check(limits.stopCheckMs, limits.stopReleaseMs);
  }

  #checkLater(): TimerHandle {
    const { controlPlane, clock, onBug } = this.#deps;
    const run = async (): Promise<void> => {
      const { isSelf, nodeId } = controlPlane.leader();
      if (isSelf || nodeId === "") await this.#check(limits.callTimeoutMs, limits.callTimeoutMs);
      if (!this.#isClosed) this.#timer = this.#checkLater();
    };
    return clock.after(limits.namespaceCheckMs, () => {
      run().catch(onBug);
    });
  }

  /** Both limits count from now. */
  async #check(checkMs: number, releaseMs: number): Promise<void> {
    const { log, namespace } = this.#deps;
    const call = this.#callWithin(releaseMs);
    let isTerminating = false;
    try {
      // A master may not read its Namespace, but a dry run of a creation shows its state.
      const metadata = { name: "namespace-check" };
      const body = { apiVersion: customGroup, kind: "QuidditchCluster", metadata, spec: {} };
      const path = `${customPath(namespace, "quidditchclusters")}?dryRun=All`;
      const response = await this.#callWithin(checkMs)("POST", path, { body });
      isTerminating = isNamespaceTerminating(response);
      if (isTerminating) await this.#releaseAll(call);
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      if (!isTerminating) return;
      log.warn(
        { event: "finalizers-kept", message: thrown.message },
        "cannot remove all finalizers, so the deletion of the namespace may not end",
      );
    }
  }

  /** Lists again after the patches, because other masters write the same objects. */
  async #releaseAll(call: Call): Promise<void> {
    for (let left = await this.#list(call); left.length > 0; left = await this.#list(call)) {
      this.#deps.log.info(
        { event: "finalizers-released", count: left.length },
        "the namespace is being deleted; removing the finalizers and keeping the indices",
      );
      const queue = left.values();
      const work = async (): Promise<void> => {
        for (const metadata of queue) await this.#release(call, metadata);
      };
      await Promise.all(Array.from({ length: limits.parallelReleasesCount }, work));
    }
  }

  async #list(call: Call): Promise<readonly KubeMetadata[]> {
    const path = `${this.#path}?labelSelector=${encodeURIComponent(`!${viewLabel}`)}`;
    const response = await call("GET", path, { metadataOf: "list" });
    if (response.status !== 200) throw responseError(response);
    return (response.body.items ?? []).flatMap(({ metadata }) =>
      metadata?.finalizers?.includes(indexFinalizer) === true ? [metadata] : [],
    );
  }

  async #release(call: Call, metadata: KubeMetadata): Promise<void> {
    const { name = "", resourceVersion } = metadata;
    const finalizers = metadata.finalizers?.filter((one) => one !== indexFinalizer);
    const body = { metadata: { resourceVersion, finalizers } };
    const path = `${this.#path}/${name}?fieldManager=${fieldManager}`;
    const response = await call("PATCH", path, { body });
    if (![200, 404, 409].includes(response.status)) throw responseError(response);
  }

  #callWithin(budgetMs: number): Call {
    const { clock } = this.#deps;
    const deadlineMs = clock.monotonicMs() + budgetMs;
    return (method, path, options) => {
      const timeoutMs = Math.floor(deadlineMs - clock.monotonicMs());
      if (timeoutMs <= 0) throw new MasterError("wrong_state", `not done within ${budgetMs} ms`);
      return this.#kube.call(method, path, { ...options, timeoutMs });
    };
  }
}
