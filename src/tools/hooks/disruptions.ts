/**
 * Decides if a data pod may be evicted, and announces its restart to the masters.
 *
 * Invariant: an eviction is allowed only if the masters have called it safe after its announcement.
 * They count each announced node as down, so two allowed evictions never take all copies of a
 * shard. Two webhooks run during an update, so each change names the announcement that it replaces.
 */
import type { Clock } from "../../common/base/clock.js";
import { exitCode, FatalError } from "../../common/base/errors.js";
import { pause } from "../../common/host/pause.js";
import { type DataNode, drainKind, intentOf, type Masters, isRunning } from "./masters.js";
import { ownIntentOf, restartKind, type Risk } from "./masters.js";

export interface DataPod {
  readonly name: string;
  readonly nodeId: string;
  readonly isReady: boolean;
  readonly isTerminating: boolean;
}

export interface DisruptionDeps {
  readonly clock: Clock;
  /** Time for which the copies of a pod wait for its return. */
  readonly restartMs: number;
  readonly newId: () => string;
  readonly withMasters: <Result>(work: (masters: Masters) => Promise<Result>) => Promise<Result>;
  readonly findPod: (name: string) => Promise<DataPod | undefined>;
}

/** Something else can still reject an eviction, such as a PodDisruptionBudget. */
const evictionMsMax = 60_000;
/** The API server waits 10 s. A later review would announce a restart that does not happen. */
const turnMsMax = 5_000;
const endingMs = 1_000;
const endedReason = "the restart has ended";

export class Disruptions {
  readonly #deps: DisruptionDeps;
  /** By node ID: its announcement, and when this process first saw it. */
  readonly #seen = new Map<string, { readonly reason: string; readonly sinceMs: number }>();
  #last: Promise<unknown> = Promise.resolve();

  constructor(deps: DisruptionDeps) {
    this.#deps = deps;
  }

  /** Returns the reason to reject the eviction, or undefined to allow it. */
  async reviewEviction(pod: DataPod, isDryRun: boolean): Promise<string | undefined> {
    if (pod.isTerminating) return undefined;
    try {
      return await this.#inTurn((masters) => this.#review(masters, pod, isDryRun));
    } catch (thrown) {
      if (!(thrown instanceof FatalError)) throw thrown;
      return `the masters cannot say if a restart of ${pod.nodeId} is safe: ${thrown.message}`;
    }
  }

  /**
   * Announces a deletion. A StatefulSet can update a pod while one with a lower number is down, so
   * an update is rejected like an eviction, but only while a wait can make it safe.
   */
  async reviewDeletion(pod: DataPod, isUpdate: boolean): Promise<string | undefined> {
    if (pod.isTerminating) return undefined;
    return this.#inTurn(async (masters) => {
      // After each rejection, a StatefulSet waits longer. So the previous pod must not cause one.
      if (isUpdate && (await this.#endFinished(masters)))
        await pause(this.#deps.clock, 1.5 * endingMs);
      const nodes = await masters.dataNodes();
      const node = runningNode(nodes, pod);
      if (node === undefined) return undefined;
      const canWait = isUpdate && nodes.some((other) => other !== node && isReturning(other));
      const forbids = (risk: Risk): boolean => canWait && risk.hasReplicas;
      if (intentOf(node, drainKind) === undefined)
        return this.#announceUnless(masters, { pod, node }, forbids);
      // A drained node may never return, so it gets no announcement.
      const risk = await masters.riskOf(pod.nodeId);
      return risk !== undefined && forbids(risk) ? risk.text : undefined;
    });
  }

  /** Ends the announcement of each pod that is back, or that was not evicted after all. */
  async endAnnouncements(): Promise<void> {
    await this.#inTurn((masters) => this.#endFinished(masters));
  }

  /** Returns true if an announcement is about to expire. */
  async #endFinished(masters: Masters): Promise<boolean> {
    let isEnding = false;
    for (const node of await masters.dataNodes()) {
      const { reason } = ownIntentOf(node, restartKind) ?? {};
      if (reason !== undefined && reason !== endedReason) {
        if (!(await this.#hasEnded(node, reason))) continue;
        await end(masters, node, reason);
      }
      this.#seen.delete(node.node_id);
      isEnding ||= reason !== undefined;
    }
    return isEnding;
  }

  async #hasEnded(node: DataNode, reason: string): Promise<boolean> {
    if (!isRunning(node) || !node.is_ready) return false;
    const [, podName = "", processId] = /^pod (\S+), process (.*), request /.exec(reason) ?? [];
    if (processId !== (node.process_id ?? "")) return true;
    const nowMs = this.#deps.clock.monotonicMs();
    const seen = this.#seen.get(node.node_id);
    const sinceMs = seen?.reason === reason ? seen.sinceMs : nowMs;
    this.#seen.set(node.node_id, { reason, sinceMs });
    if (nowMs - sinceMs < evictionMsMax) return false;
    return (await this.#deps.findPod(podName))?.isTerminating === false;
  }

  async #review(masters: Masters, pod: DataPod, isDryRun: boolean): Promise<string | undefined> {
    const node = runningNode(await masters.dataNodes(), pod);
    if (node === undefined) {
      return pod.isReady
        ? `the pod is ready, but no data node ${pod.nodeId} is running; if its node has another ID, set the annotation quidditch.io/node-id`
        : undefined;
    }
    if (isDryRun) return (await masters.riskOf(pod.nodeId))?.text;
    return this.#announceUnless(masters, { pod, node }, () => true);
  }

  async #announceUnless(
    masters: Masters,
    { pod, node }: { readonly pod: DataPod; readonly node: DataNode },
    forbids: (risk: Risk) => boolean,
  ): Promise<string | undefined> {
    const before = await masters.riskOf(pod.nodeId);
    if (before !== undefined && forbids(before)) return before.text;
    const reason = await this.#announce(masters, pod, node);
    const risk = await masters.riskOf(pod.nodeId);
    if (risk === undefined || !forbids(risk)) return undefined;
    // An earlier announcement stays, because its eviction may be under way.
    const isFirst = (intentOf(node, restartKind)?.reason ?? endedReason) === endedReason;
    if (isFirst && reason !== undefined) await end(masters, node, reason);
    return risk.text;
  }

  /** Returns the new reason, or undefined if an operator has announced the restart. */
  async #announce(masters: Masters, pod: DataPod, node: DataNode): Promise<string | undefined> {
    const { newId, restartMs } = this.#deps;
    const present = intentOf(node, restartKind);
    if (present !== ownIntentOf(node, restartKind)) return undefined;
    const reason = `pod ${pod.name}, process ${node.process_id ?? ""}, request ${newId()}`;
    await masters.announce(pod.nodeId, present?.reason ?? "", reason, restartMs);
    return reason;
  }

  /** `kubectl drain` evicts all pods at once. In parallel, each would block all others. */
  #inTurn<Result>(work: (masters: Masters) => Promise<Result>): Promise<Result> {
    const { clock, withMasters } = this.#deps;
    const endMs = clock.monotonicMs() + turnMsMax;
    const result = this.#last.then(() => {
      if (clock.monotonicMs() <= endMs) return withMasters(work);
      throw new FatalError(exitCode.temporary, "they respond too slowly");
    });
    this.#last = result.catch(() => undefined);
    return result;
  }
}

/** ClearNodeIntent has no condition, so this replaces the announcement by one that expires soon. */
function end(masters: Masters, node: DataNode, reason: string): Promise<void> {
  return masters.announce(node.node_id, reason, endedReason, endingMs);
}

function runningNode(nodes: readonly DataNode[], { nodeId }: DataPod): DataNode | undefined {
  return nodes.find((node) => node.node_id === nodeId && isRunning(node));
}

function isReturning(node: DataNode): boolean {
  const isAnnounced = intentOf(node, restartKind) !== undefined;
  return isAnnounced || !isRunning(node) || !node.is_ready || node.incoming_count > 0;
}
