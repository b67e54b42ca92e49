/**
 * Manages QuidditchIndex, QuidditchNode and QuidditchCluster objects, which show the cluster in
 * `kubectl` and allow users to create, change and delete indices. Only the leader does this, both
 * in Raft mode and in Kubernetes mode. A view is an object that the leader creates only for
 * display, and views of indices exist only while the cluster has few enough indices.
 */
import { WhileLeading } from "../../../common/base/while-leading.js";
import { MasterError } from "../../../common/base/errors.js";
import type { ControlPlane, Subscription } from "../../cluster/control-plane.js";
import { RetryAfterApi, retryAfterMsOf } from "../client/retry-after.js";
import type { Clock, TimerHandle } from "../../../common/base/clock.js";
import { customPath, type CustomResource } from "../client/paths.js";
import { asNodeRecord, expectedBack } from "../../state/nodes/absence.js";
import { type Change, isBookkeeping, type StateDelta } from "../../state/changes.js";
import type { ShardRecord } from "../../../common/model/model.js";
import { clusterStatusOf, nodeSpecOf, nodeStatusOf, reconcileView } from "./views.js";
import { IndexClaims, type IndexObject, isView } from "./index-object.js";
import { type Admit, IndexReconciler } from "./index-reconciler.js";
import { lastResultOf } from "./index-spec.js";
import { KindWriter, PacedWriter } from "./object-writer.js";
import { type KubeObject, retryDelayMs, viewNameOf } from "./kube-object.js";
import { limits } from "./limits.js";
import { ObjectMirror } from "./object-mirror.js";
import { ClusterEvents } from "./cluster-events.js";
import type { Finding } from "../../../common/base/finding.js";
import type { Audit } from "../../../common/security/audit/audit-log.js";
import type { Logger } from "../../../common/base/log.js";
import type { KubeApi } from "../client/types.js";

export function startCustomResources(given: CustomResourcesDeps): { readonly close: () => void } {
  // Created once, so that `Retry-After` still applies when this member becomes the leader again.
  const deps = { ...given, kube: new RetryAfterApi(given.kube, given.clock) };
  return new WhileLeading(deps.controlPlane, (epoch) => {
    const controller = new ResourceController(epoch, deps);
    try {
      controller.start();
      return controller;
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      // `start` fails if this member is stopping or has a full disk, so it will soon stop leading.
      controller.close();
      return undefined;
    }
  });
}

type Subject = "cluster" | `${"index" | "node"}/${string}`;
/** A set contains names of indices. */
type TimerKey = Subject | ReadonlySet<string> | "report";

/**
 * Reconciles the custom resources while this member leads. It watches the cluster state, and
 * watches the Kubernetes objects through local caches (mirrors). It handles one changed subject (an
 * index, a node or the cluster) at a time. When the leadership ends, it stops immediately, and the
 * next leader completes unfinished work.
 */
class ResourceController {
  readonly #deps: CustomResourcesDeps;
  readonly #abort = new AbortController();
  readonly #queue = new WorkQueue();
  readonly #objectsByIndex: IndexClaims;
  readonly #mirrors: Readonly<Record<"index" | "node" | "cluster", ObjectMirror>>;
  readonly #indices: IndexReconciler;
  readonly #nodeWriter: KindWriter;
  readonly #clusterWriter: KindWriter;
  readonly #events: ClusterEvents;
  readonly #timers = new Map<TimerKey, TimerHandle>();
  readonly #failures = new Map<Subject, number>();
  #currentSubject: Subject = "cluster";
  /**
   * Monotonic time until which a subject is not reconciled after its status was written, so that a
   * subject that changes often does not delay the others.
   */
  readonly #throttledUntilMs = new Map<Subject, number>();
  #watch: Subscription | undefined;
  #areViewsShown: boolean;
  #isWorking = false;

  constructor(epoch: number, deps: CustomResourcesDeps) {
    this.#deps = deps;
    const { controlPlane, clock, clusterName } = deps;
    const { signal } = this.#abort;
    const writer = new PacedWriter({ ...deps, signal });
    this.#objectsByIndex = new IndexClaims(clusterName);
    this.#mirrors = {
      index: this.#mirrorOf("quidditchindices", (before, after) => {
        this.#onIndexObject(before, after);
      }),
      node: this.#mirrorOf("quidditchnodes", (before, after) => {
        const { nodeId } = ((after ?? before)?.spec ?? {}) as { readonly nodeId?: string };
        if (nodeId !== undefined) this.#add(`node/${nodeId}`);
      }),
      cluster: this.#mirrorOf("quidditchclusters", () => {
        this.#add("cluster");
      }),
    };
    const onStatusWritten = (): void => {
      this.#throttledUntilMs.set(this.#currentSubject, clock.monotonicMs() + limits.restMs);
    };
    const writerOf = (kind: string, plural: CustomResource, mirror: ObjectMirror): KindWriter =>
      new KindWriter(kind, customPath(deps.namespace, plural), {
        writer,
        mirror,
        clusterName,
        onStatusWritten,
      });
    const { index, node, cluster } = this.#mirrors;
    this.#indices = new IndexReconciler({
      ...deps,
      epoch,
      signal,
      mirror: index,
      audit: deps.audit,
      admit: deps.admit,
      writer: writerOf("QuidditchIndex", "quidditchindices", index),
      claims: this.#objectsByIndex,
      areViewsShown: () => this.#areViewsShown,
      queue: (indexName) => {
        this.#add(`index/${indexName}`);
      },
    });
    this.#nodeWriter = writerOf("QuidditchNode", "quidditchnodes", node);
    this.#clusterWriter = writerOf("QuidditchCluster", "quidditchclusters", cluster);
    this.#events = new ClusterEvents(deps.nodeId, epoch);
    this.#areViewsShown = controlPlane.local().state.indices.size <= limits.shownIndicesCountMax;
  }

  /** @throws MasterError if the control plane accepts no watchers now. */
  start(): void {
    this.#watch = this.#deps.controlPlane.watch(undefined, {
      onDelta: (delta) => {
        this.#onDelta(delta);
      },
      onSnapshot: () => {
        this.#addAll();
      },
      // The member stops or is no longer up to date, so it will not remain the leader.
      onEnd: () => {
        this.close();
      },
    });
    for (const mirror of Object.values(this.#mirrors)) mirror.start();
    this.#reportLater();
  }

  #reportLater(): void {
    const { findings, onBug } = this.#deps;
    this.#later("report", limits.reportMs, () => {
      this.#reportLater();
      this.#add("cluster");
      findings?.()
        .then((found) => {
          this.#events.noteFindings(found);
          this.#add("cluster");
        })
        .catch(onBug);
    });
  }

  close(): void {
    if (this.#abort.signal.aborted) return;
    this.#abort.abort();
    this.#watch?.close();
    for (const mirror of Object.values(this.#mirrors)) mirror.close();
    for (const timer of this.#timers.values()) timer.cancel();
  }

  #mirrorOf(
    plural: CustomResource,
    onChange: (before: KubeObject | undefined, after: KubeObject | undefined) => void,
  ): ObjectMirror {
    return new ObjectMirror(customPath(this.#deps.namespace, plural), {
      ...this.#deps,
      signal: this.#abort.signal,
      onChange,
      onReady: () => {
        this.#addAll();
      },
    });
  }

  #addAll(): void {
    const { state } = this.#deps.controlPlane.local();
    this.#updateShown(state.indices.size);
    if (this.#areViewsShown) for (const name of state.indices.keys()) this.#add(`index/${name}`);
    for (const name of this.#objectsByIndex.names()) this.#add(`index/${name}`);
    for (const nodeId of state.nodes.keys()) this.#add(`node/${nodeId}`);
    this.#add("cluster");
  }

  #onIndexObject(before: KubeObject | undefined, after: KubeObject | undefined): void {
    const isUserChange = after !== undefined && hasPendingUserChange(after as IndexObject);
    for (const name of this.#objectsByIndex.note(before, after)) {
      if (after === undefined && this.#areViewsShown) this.#indices.noteDeletion(name);
      this.#add(`index/${name}`, isUserChange);
    }
  }

  #onDelta({ after, changes }: StateDelta): void {
    for (const change of changes) this.#noteChange(change);
    // A change of the cluster may have made the rejected index specs valid.
    this.#addLater(this.#indices.rejected, limits.rejectedCheckMs);
    if (changes.every(({ kind }) => kind === "move" || kind === "tombstone")) return;
    this.#add("cluster");
    const wasShown = this.#areViewsShown;
    this.#updateShown(after.indices.size);
    if (wasShown !== this.#areViewsShown) this.#addAll();
  }

  /** Queues the indices that are in the set after the delay. */
  #addLater(names: ReadonlySet<string>, delayMs: number): void {
    if (names.size === 0) return;
    this.#later(names, delayMs, () => {
      for (const name of [...names]) this.#add(`index/${name}`);
    });
  }

  #noteChange(change: Change): void {
    if (isBookkeeping(change)) return;
    if (["node", "intent", "settings"].includes(change.kind)) {
      // The reason for unassigned replicas can change while their shards stay the same.
      this.#addLater(this.#indices.yellow, limits.replicasCheckMs);
    }
    this.#events.noteChange(change);
    switch (change.kind) {
      case "index":
        this.#add(`index/${change.name}`);
        this.#addNodesOf((change.before ?? change.after)?.shards ?? []);
        return;
      case "shard":
        this.#add(`index/${change.indexName}`);
        this.#addNodesOf([change.before, change.after]);
        return;
      case "node":
      case "absence":
        this.#add(`node/${change.nodeId}`);
        return;
      case "intent":
        this.#add(`node/${change.key.slice(change.key.indexOf("/") + 1)}`);
        return;
      case "settings":
      case "tombstone":
        return;
    }
  }

  #addNodesOf(shards: readonly (ShardRecord | undefined)[]): void {
    for (const copy of shards.flatMap((shard) => shard?.copies ?? [])) {
      if (copy.nodeId !== "") this.#add(`node/${copy.nodeId}`);
    }
  }

  #updateShown(indicesCount: number): void {
    const { shownIndicesCountMax, shownAgainIndicesCount } = limits;
    const max = this.#areViewsShown ? shownIndicesCountMax : shownAgainIndicesCount;
    this.#areViewsShown = indicesCount <= max;
  }

  #add(subject: Subject, isUserChange = false): void {
    this.#queue.add(subject, isUserChange);
    this.#process();
  }

  /** Queues a subject after the delay. If it changes in the meantime, it is queued at once. */
  #retryLater(subject: Subject, delayMs: number): void {
    this.#later(subject, delayMs, () => {
      this.#add(subject);
    });
  }

  /** Does nothing if the key already has a timer. */
  #later(key: TimerKey, delayMs: number, callback: () => void): void {
    if (this.#timers.has(key)) return;
    const timer = this.#deps.clock.after(delayMs, () => {
      this.#timers.delete(key);
      callback();
    });
    this.#timers.set(key, timer);
  }

  #process(): void {
    if (this.#isWorking || this.#abort.signal.aborted) return;
    this.#isWorking = true;
    this.#deps.defer(() => {
      this.#processSome().then((isDone) => {
        this.#isWorking = false;
        if (!isDone) this.#process();
      }, this.#deps.onBug);
    });
  }

  /** Works for a limited time, and returns true if the queue is empty. */
  async #processSome(): Promise<boolean> {
    const { clock } = this.#deps;
    const untilMs = clock.monotonicMs() + limits.sliceMs;
    while (!this.#abort.signal.aborted && clock.monotonicMs() <= untilMs) {
      const subject = this.#queue.take();
      if (subject === undefined) return true;
      await this.#reconcile(subject);
    }
    return false;
  }

  async #reconcile(subject: Subject): Promise<void> {
    if (this.#deferIfThrottled(subject)) return;
    this.#currentSubject = subject;
    try {
      if (subject === "cluster") await this.#reconcileCluster();
      else if (subject.startsWith("node/"))
        await this.#reconcileNode(subject.slice("node/".length));
      else if (this.#mirrors.index.isReady) {
        await this.#indices.reconcile(subject.slice("index/".length));
      }
      this.#failures.delete(subject);
    } catch (thrown) {
      if (!(thrown instanceof MasterError)) throw thrown;
      if (this.#abort.signal.aborted) return;
      const failures = (this.#failures.get(subject) ?? 0) + 1;
      this.#failures.set(subject, failures);
      const { code, message } = thrown;
      const fields = { event: "custom-resource-failed", subject, code, message };
      if (failures === 1) this.#deps.log.warn(fields, "cannot update an object yet");
      this.#retryLater(subject, Math.max(retryDelayMs(failures), retryAfterMsOf(thrown)));
    }
  }

  /**
   * Returns true and retries later if the status of the subject was written too recently. A user's
   * new spec or deletion is never delayed.
   */
  #deferIfThrottled(subject: Subject): boolean {
    const waitMs = (this.#throttledUntilMs.get(subject) ?? 0) - this.#deps.clock.monotonicMs();
    const objects = subject.startsWith("index/") ? this.#objectsByIndex.of(subject.slice(6)) : [];
    if (waitMs > 0 && !objects.some(hasPendingUserChange)) {
      this.#retryLater(subject, waitMs);
      return true;
    }
    this.#throttledUntilMs.delete(subject);
    return false;
  }

  async #reconcileNode(nodeId: string): Promise<void> {
    const { node: mirror } = this.#mirrors;
    if (!mirror.isReady) return;
    const { controlPlane, clock, copiesOn } = this.#deps;
    const { state } = controlPlane.local();
    const stopped = expectedBack(state, nodeId, (id) => this.#deps.isAwaited?.(id) === true);
    const node = state.nodes.get(nodeId) ?? (stopped && asNodeRecord(stopped));
    // A name is taken if the object with that name shows another node.
    const name = viewNameOf(nodeId, (one) => {
      const spec = (mirror.get(one)?.spec ?? { nodeId }) as { readonly nodeId?: string };
      return spec.nodeId !== nodeId;
    });
    const content = node && {
      spec: nodeSpecOf(node),
      version: state.version,
      statusOf: (object: KubeObject) =>
        nodeStatusOf(object, node, { state, copies: copiesOn(nodeId), wallMs: clock.wallMs() }),
    };
    await reconcileView(mirror, this.#nodeWriter, name, content);
  }

  async #reconcileCluster(): Promise<void> {
    if (!this.#mirrors.cluster.isReady) return;
    const { controlPlane, clock, clusterName } = this.#deps;
    const { state, leader } = controlPlane.local();
    const areIndicesShown = this.#areViewsShown;
    await reconcileView(this.#mirrors.cluster, this.#clusterWriter, clusterName, {
      spec: {},
      version: state.version,
      statusOf: (object: KubeObject) =>
        clusterStatusOf(object, { state, leader, areIndicesShown, wallMs: clock.wallMs() }),
    });
    const object = this.#mirrors.cluster.get(clusterName);
    if (object === undefined) return;
    for (const event of this.#events.take()) await this.#clusterWriter.recordEvent(object, event);
  }
}

function hasPendingUserChange(object: IndexObject): boolean {
  if (isView(object)) return false;
  const { reason = "Pending" } = lastResultOf(object) ?? {};
  return object.metadata.deletionTimestamp !== undefined || reason === "Pending";
}

interface Entry {
  readonly key: Subject;
  readonly serial: number;
}

/**
 * An entry of {@link WorkQueue} is outdated if its key was queued again or taken from the queue
 * after the entry was added. Outdated entries are removed when they outnumber the valid ones by
 * more than this count.
 */
const outdatedCountMax = 1_000;

/**
 * Each subject is queued once, however often it changes. Changes by users come first, oldest first.
 * All others are handled newest first, so that a recent change shows quickly even during a backlog.
 */
class WorkQueue {
  readonly #userChanges = new Set<Subject>();
  readonly #newestSerials = new Map<Subject, number>();
  #entries: Entry[] = [];
  #serial = 0;

  add(key: Subject, isUserChange: boolean): void {
    if (isUserChange || this.#userChanges.has(key)) {
      this.#newestSerials.delete(key);
      this.#userChanges.add(key);
      return;
    }
    this.#serial += 1;
    this.#newestSerials.set(key, this.#serial);
    this.#entries.push({ key, serial: this.#serial });
    if (this.#entries.length > outdatedCountMax + 2 * this.#newestSerials.size) {
      this.#entries = this.#entries.filter((entry) => this.#isValid(entry));
    }
  }

  take(): Subject | undefined {
    const [oldest] = this.#userChanges;
    if (oldest !== undefined) {
      this.#userChanges.delete(oldest);
      return oldest;
    }
    for (let entry = this.#entries.pop(); entry !== undefined; entry = this.#entries.pop()) {
      if (!this.#isValid(entry)) continue;
      this.#newestSerials.delete(entry.key);
      return entry.key;
    }
    return undefined;
  }

  #isValid({ key, serial }: Entry): boolean {
    return this.#newestSerials.get(key) === serial;
  }
}

interface CustomResourcesDeps {
  readonly controlPlane: ControlPlane;
  readonly kube: KubeApi;
  readonly audit?: Audit | undefined;
  readonly admit?: Admit;
  readonly clock: Clock;
  readonly log: Logger;
  readonly namespace: string;
  /** Name of the QuidditchCluster object, from {@link clusterObjectName}. */
  readonly clusterName: string;
  readonly nodeId: string;
  /** Number of shard copies on a node, or undefined if this member does not know it. */
  readonly copiesOn: (nodeId: string) => number | undefined;
  /** Returns true if unassigned copies wait for this node. */
  readonly isAwaited?: (nodeId: string) => boolean;
  /** The findings of `status`. Must not reject. */
  readonly findings?: () => Promise<readonly Finding[]>;
  /** `setImmediate` in the daemon. */
  readonly defer: (callback: () => void) => void;
  readonly onBug: (thrown: unknown) => void;
}
