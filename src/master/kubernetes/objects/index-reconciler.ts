/**
 * Reconciles indices with their QuidditchIndex objects, one step at a time. Each step depends only
 * on the object and the cluster state, so that a new leader continues where the last one stopped.
 * The watch event for a written object triggers the next step. An object either belongs to a user,
 * or is a view: an object that the leader creates only to show an index (index-object.ts).
 */
import { type Command, dryRun } from "../../state/commands.js";
import type { Audit } from "../../../common/security/audit/audit-log.js";
import type { Clock } from "../../../common/base/clock.js";
import { hasErrorCode } from "../../../common/base/errors.js";
import type { Logger } from "../../../common/base/log.js";
import type { ControlPlane, Proposed, ProposeOptions } from "../../cluster/control-plane.js";
import { newIndexWarnings } from "../../state/indices/allocation-forecast.js";
import { deleteBlock } from "../../state/draft.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { rejected, rejection } from "../../state/outcome.js";
import {
  type IndexClaims,
  indexFinalizer,
  type IndexObject,
  type IndexSpec,
  isView,
} from "./index-object.js";
import { indexStatusOf, type SpecResult } from "./index-status.js";
import { isBeingCreated, lastResultOf, evaluateSpec } from "./index-spec.js";
import type { KindWriter } from "./object-writer.js";
import { clusterLabel, type Fields, mergePatchOf, viewLabel, viewNameOf } from "./kube-object.js";
import { limits } from "./limits.js";
import type { ObjectMirror } from "./object-mirror.js";

/** Calls `propose` if the masters have memory for the command. @throws MasterError otherwise */
export type Admit = <T>(command: Command, propose: (command: Command) => Promise<T>) => Promise<T>;

export interface IndexReconcilerDeps {
  readonly controlPlane: ControlPlane;
  readonly admit: Admit | undefined;
  readonly audit: Audit | undefined;
  readonly epoch: number;
  readonly signal: AbortSignal;
  readonly clock: Clock;
  readonly log: Logger;
  readonly clusterName: string;
  readonly mirror: ObjectMirror;
  readonly writer: KindWriter;
  readonly claims: IndexClaims;
  readonly areViewsShown: () => boolean;
  readonly queue: (indexName: string) => void;
}

interface IndexWithObject {
  readonly indexName: string;
  readonly object: IndexObject;
  readonly index: IndexRecord | undefined;
  readonly state: ClusterState;
}

/**
 * Caller in the audit log of the master. Only the audit log of Kubernetes names the actual user.
 */
const kubectl = { name: "kubectl", via: "kubernetes", roles: [] };

export class IndexReconciler {
  readonly #deps: IndexReconcilerDeps;
  readonly #rejected = new Set<string>();
  readonly #yellow = new Set<string>();
  /** Indices whose object was deleted since this process became the leader. */
  readonly #withDeletedObject = new Set<string>();

  constructor(deps: IndexReconcilerDeps) {
    this.#deps = deps;
  }

  /**
   * Names of the indices whose spec was refused, which the caller retries after cluster changes.
   */
  get rejected(): ReadonlySet<string> {
    return this.#rejected;
  }

  /** Names of the indices whose message can change with the nodes and the allocation rules. */
  get yellow(): ReadonlySet<string> {
    return this.#yellow;
  }

  async reconcile(indexName: string): Promise<void> {
    const { controlPlane, claims, mirror, writer } = this.#deps;
    const objects = claims.of(indexName);
    if (!objects.every(({ name }) => mirror.isCurrent(name))) return;
    this.#rejected.delete(indexName);
    this.#yellow.delete(indexName);
    const { state } = controlPlane.local();
    const index = state.indices.get(indexName);
    if (index === undefined) this.#withDeletedObject.delete(indexName);
    const [object, ...others] = objects;
    if (object === undefined) {
      await this.#createView(indexName, index);
      return;
    }
    for (const other of others) {
      if (isView(other)) await writer.delete(other);
      else await this.#rejectSecondObject({ indexName, object: other, index, state }, object);
    }
    const pair = { indexName, object, index, state };
    if (isView(object)) await this.#reconcileView(pair);
    else await this.#reconcileSpec(pair);
  }

  /**
   * Notes that the object of an index was deleted, so that the view that replaces the object gets a
   * Kubernetes Event, which says that the index was kept.
   */
  noteDeletion(indexName: string): void {
    this.#withDeletedObject.add(indexName);
  }

  /**
   * Marks an object as refused, because the object `owner` already controls the same index.
   * Deleting the refused object must not delete the index.
   */
  async #rejectSecondObject(pair: IndexWithObject, owner: IndexObject): Promise<void> {
    const { object, indexName } = pair;
    if (object.metadata.deletionTimestamp !== undefined) {
      await this.#removeFinalizer(object);
      return;
    }
    const text = `index [${indexName}] already has the object ${owner.name}`;
    await this.#reportSpec(pair, { reason: "Refused", message: `${text}; change that one` });
  }

  async #createView(indexName: string, index: IndexRecord | undefined): Promise<void> {
    const { areViewsShown, mirror, writer } = this.#deps;
    if (index === undefined || !areViewsShown()) return;
    const name = viewNameOf(indexName, (one) => mirror.get(one) !== undefined);
    if (mirror.isCurrent(name)) await writer.create(name, viewSpecOf(name, index));
  }

  async #reconcileView(pair: IndexWithObject): Promise<void> {
    const { object, index } = pair;
    const { areViewsShown, writer } = this.#deps;
    if (object.metadata.deletionTimestamp !== undefined) return;
    if (index === undefined || !areViewsShown()) {
      await writer.delete(object);
      return;
    }
    const patch = mergePatchOf({ ...object.spec }, { ...viewSpecOf(object.name, index) });
    if (patch !== undefined) {
      await writer.patch(object, { spec: patch });
      return;
    }
    await this.#updateStatus(pair, undefined);
    if (!this.#withDeletedObject.delete(pair.indexName)) return;
    const message =
      "the object was deleted and the index was kept; to delete an index with its object, set " +
      "spec.deletionPolicy to Delete first";
    await writer.recordEvent(object, { type: "Normal", reason: "Retained", message });
  }

  async #reconcileSpec(pair: IndexWithObject): Promise<void> {
    const { object, index, state } = pair;
    if (object.metadata.deletionTimestamp !== undefined) {
      await this.#reconcileDeletion(pair);
      return;
    }
    const metadataPatch = this.#missingMetadata(object);
    if (metadataPatch !== undefined) {
      await this.#protect(object, metadataPatch);
      return;
    }
    const last = lastResultOf(object);
    const decision = evaluateSpec(object, index, state);
    if (decision.kind === "settled") await this.#reportSpec(pair, decision.outcome);
    else if (decision.kind === "change") {
      const { command, text, warnings } = decision.change;
      const isDone = await this.#propose(pair, command, {
        reason: "Changed",
        message: `changed ${text}`,
      });
      if (isDone) await this.#warn(object, warnings);
    } else if (last?.reason !== "Pending" && last?.reason !== "Refused") {
      // The status `Pending` is written before the index is created, so that a new leader knows to
      // which object the new index belongs.
      await this.#updateStatus(pair, { reason: "Pending", message: "the index is being created" });
    } else {
      const { command, warnings } = decision.creation;
      const { numberOfShards, numberOfReplicas } = command.settings;
      const message = `created with shards ${numberOfShards}, replicas ${numberOfReplicas}`;
      const isDone = await this.#propose(pair, command, { reason: "Created", message });
      if (isDone) await this.#warn(object, [...warnings, ...newIndexWarnings(state, command)]);
    }
  }

  /** Does not restore a finalizer that a master has released (finalizer-release.ts). */
  async #protect(object: IndexObject, metadata: Fields): Promise<void> {
    const { writer } = this.#deps;
    const wasProtected = object.metadata.labels?.[clusterLabel] !== undefined;
    if (wasProtected && (await writer.isNamespaceTerminating(object.name, { shards: 1 }))) return;
    await writer.patch(object, { metadata });
  }

  async #warn(object: IndexObject, warnings: readonly string[]): Promise<void> {
    for (const message of warnings) {
      await this.#deps.writer.recordEvent(object, { type: "Warning", reason: "Outlook", message });
    }
  }

  /**
   * Returns the patch that adds the cluster label and the finalizer and removes the view label, or
   * undefined if the object needs none of that.
   */
  #missingMetadata({ metadata }: IndexObject): Fields | undefined {
    const { labels = {}, finalizers = [] } = metadata;
    const marks = { [clusterLabel]: this.#deps.clusterName };
    const hasLabels = labels[clusterLabel] !== undefined && labels[viewLabel] === undefined;
    if (hasLabels && finalizers.includes(indexFinalizer)) return undefined;
    return {
      labels: { ...marks, ...(labels[viewLabel] === undefined ? {} : { [viewLabel]: null }) },
      finalizers: [...finalizers.filter((one) => one !== indexFinalizer), indexFinalizer],
    };
  }

  async #propose(
    pair: IndexWithObject,
    command: Command,
    event: { readonly reason: string; readonly message: string },
  ): Promise<boolean> {
    const { audit, epoch, signal, clock, log, queue, writer } = this.#deps;
    const { object, indexName } = pair;
    const repeated = this.#repeatedRejection(pair, command);
    if (repeated !== undefined) {
      await this.#reportSpec(pair, { reason: "Refused", message: repeated });
      return false;
    }
    const deadlineMs = clock.monotonicMs() + limits.proposeBudgetMs;
    const origin = `kubectl ${object.name}`;
    await audit?.beforeChange();
    const options = { deadlineMs, signal, epoch, origin };
    const { result, version } = await this.#admit(command, options);
    audit?.write({
      caller: kubectl,
      from: origin,
      call: command.kind,
      request: command,
      ...(result.ok ? { outcome: "allowed", version } : { outcome: "failed", code: result.code }),
    });
    if (!result.ok) {
      await this.#reportSpec(pair, { reason: "Refused", message: result.message });
      return false;
    }
    const { reason, message } = event;
    log.info(
      { event: "custom-resource-order", index: indexName, reason, detail: message },
      "applied a change from kubectl",
    );
    queue(indexName);
    await writer.recordEvent(object, { type: "Normal", ...event });
    return true;
  }

  /** A lack of memory is reported like a rejection by the cluster. */
  async #admit(
    command: Command,
    options: ProposeOptions,
  ): Promise<Pick<Proposed, "result" | "version">> {
    const { admit, controlPlane } = this.#deps;
    if (admit === undefined) return controlPlane.propose(command, options);
    try {
      return await admit(command, (one) => controlPlane.propose(one, options));
    } catch (thrown) {
      if (!hasErrorCode(thrown, "limit_exceeded")) throw thrown;
      const { version } = controlPlane.local().state;
      return { result: rejected(rejection(thrown.code, thrown.message)), version };
    }
  }

  /**
   * Returns the reason if a command was rejected before and would be rejected again. It is not
   * proposed then, because rejected commands also take space in the log.
   */
  #repeatedRejection({ object, state }: IndexWithObject, command: Command): string | undefined {
    if (lastResultOf(object)?.reason !== "Refused") return undefined;
    const { controlPlane, epoch } = this.#deps;
    const nowMs = Math.max(0, Math.round(controlPlane.nowMs()));
    const { result } = dryRun(state, command, { nowMs, epoch, uuid: "-".repeat(22) });
    return result.ok ? undefined : result.message;
  }

  async #reportSpec(pair: IndexWithObject, outcome: SpecResult): Promise<void> {
    const { writer } = this.#deps;
    const { object, indexName } = pair;
    const last = lastResultOf(object);
    if (outcome.reason === "Refused") this.#rejected.add(indexName);
    await this.#updateStatus(pair, outcome);
    const hasChanged = last?.reason !== outcome.reason || last.message !== outcome.message;
    if (last === undefined && outcome.reason === "InForce") await this.#reportTakeover(object);
    if (!hasChanged || outcome.reason === "InForce") return;
    const { reason, message } = outcome;
    await writer.recordEvent(object, { type: "Warning", reason, message });
  }

  /** Records an event when a user's object starts to control an index that already existed. */
  async #reportTakeover(object: IndexObject): Promise<void> {
    const isFirst = (object.status?.conditions ?? []).every(({ type }) => type !== "Synced");
    if (!isFirst) return;
    const consequence = object.spec.deletionPolicy === "Retain" ? "stays" : "is also deleted";
    const message = `this index now follows spec; it ${consequence} when this object is deleted`;
    await this.#deps.writer.recordEvent(object, { type: "Normal", reason: "TakenOver", message });
  }

  async #updateStatus(pair: IndexWithObject, outcome: SpecResult | undefined): Promise<void> {
    const { object, state } = pair;
    const status = indexStatusOf(object, { ...pair, outcome, wallMs: this.#deps.clock.wallMs() });
    if (status.health === "yellow") this.#yellow.add(pair.indexName);
    // Compare without the version of the cluster state, because a new version alone needs no write.
    const { version } = object.status ?? {};
    const patch = mergePatchOf({ ...object.status }, { ...status, version });
    if (patch === undefined) return;
    await this.#deps.writer.patchStatus(object, { ...patch, version: state.version });
  }

  async #reconcileDeletion(pair: IndexWithObject): Promise<void> {
    const { object, index, indexName } = pair;
    const { log, writer } = this.#deps;
    if (object.metadata.finalizers?.includes(indexFinalizer) !== true) return;
    const ownsIndex =
      index !== undefined && (object.status?.uuid === index.uuid || isBeingCreated(object));
    if (!ownsIndex || object.spec.deletionPolicy === "Retain") {
      await this.#removeFinalizer(object);
      return;
    }
    const blocked = deleteBlock(pair.state, index);
    if (blocked !== undefined) {
      await this.#reportSpec(pair, { reason: "Refused", message: blocked.message });
      return;
    }
    if (object.status?.state !== "DELETING") {
      const status = { state: "DELETING", uuid: index.uuid, message: "the index is being deleted" };
      await writer.patchStatus(object, status);
      return;
    }
    // The index is kept if the namespace or the CRD is being deleted, because uninstalling must not
    // delete documents.
    const why = await writer.terminationReason(object.name, { shards: 1 });
    if (why !== undefined) {
      log.warn(
        { event: "index-retained", index: indexName, why },
        "kept an index whose object was deleted",
      );
      await this.#removeFinalizer(object);
      return;
    }
    const command = { kind: "index.delete", name: indexName, expectedUuid: index.uuid } as const;
    await this.#propose(pair, command, { reason: "Deleted", message: "the index was deleted" });
  }

  async #removeFinalizer(object: IndexObject): Promise<void> {
    const finalizers = object.metadata.finalizers?.filter((one) => one !== indexFinalizer) ?? [];
    await this.#deps.writer.patch(object, { metadata: { finalizers } });
  }
}

function viewSpecOf(objectName: string, { name, settings }: IndexRecord): IndexSpec {
  const { numberOfShards, numberOfReplicas, refreshInterval, compression } = settings;
  return {
    ...(name === objectName ? {} : { index: name }),
    shards: numberOfShards,
    replicas: numberOfReplicas,
    ...(refreshInterval === "" ? {} : { refreshInterval }),
    ...(compression.codec === "" ? {} : { codec: compression.codec }),
    deletionPolicy: "Retain",
  };
}
