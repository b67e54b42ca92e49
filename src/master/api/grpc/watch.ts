/**
 * Serves WatchClusterState, which streams the changes of the cluster state to a client. Events are
 * encoded in short time slices, and only as fast as the client reads them.
 */
import { Metadata, type ServerWritableStream } from "@grpc/grpc-js";

import { AssertionError } from "../../../common/base/assert.js";
import { counted } from "../../../common/base/counted.js";
import { MasterError, errorTable } from "../../../common/base/errors.js";
import type { ResumingSink, Subscription } from "../../cluster/control-plane.js";
import type { PastDelta } from "../../state/changes.js";
import { type ClusterState, backendOf } from "../../../common/model/model.js";
import type { ClusterStateEvent } from "../../../common/generated/quidditch/master/ClusterStateEvent.js";
import type { HandlerRequest } from "../../../common/net/protocol/methods.js";
import type { ServerDeps } from "../deps.js";
import {
  eventBytesMax,
  watcherBytesMax,
  watchChangeBytes,
  watchCopyBytes,
  watcherEventsMax,
  watcherInFlightBytesMax,
  watchersCountMax,
  watchersPerHostMax,
} from "../limits.js";
import { awaitState } from "../await-state.js";
import {
  admitStream,
  type Gate,
  ServedContext,
  statusName,
  toMasterError,
  toStatus,
} from "./call.js";
import type { CallContext } from "../call-context.js";
import { requireCount } from "../operations/convert.js";
import { withoutSourceVersions } from "./move-filter.js";
import { Slicer } from "../slicer.js";
import { clusterMovedError, requireNotRetired } from "../retirement.js";
import { type EventStream, eventsOf, snapshotEvents } from "./watch-events.js";
import { stoppingError } from "../call-errors.js";
import { publicUuidOf } from "../../../common/model/adopted-cluster.js";

/** Events can also be written as encoded bytes: see services.ts. */
export type WatchCall = ServerWritableStream<
  HandlerRequest<"WatchClusterState">,
  ClusterStateEvent | Buffer
>;

const method = "WatchClusterState";

export class Watches {
  readonly #deps: ServerDeps;
  readonly #gate: Gate;
  readonly #hostByWatcher = new Map<Watcher, string>();

  constructor(deps: ServerDeps, gate: Gate) {
    this.#deps = deps;
    this.#gate = gate;
  }

  serve(call: WatchCall): void {
    const startedMs = this.#deps.clock.monotonicMs();
    const context = new ServedContext(call, this.#deps);
    this.#gate.endOnTokenExpiry?.(call, context);
    const watcher = new Watcher(call, context, this.#deps, (status) => {
      if (this.#hostByWatcher.delete(watcher)) this.#deps.metrics.watchers(-1);
      const seconds = (this.#deps.clock.monotonicMs() - startedMs) / 1000;
      this.#deps.metrics.grpcCall({ method, status: statusName(status), seconds });
    });
    const cancel = (): void => {
      watcher.cancel();
    };
    call.on("cancelled", cancel);
    // Without a listener, a broken connection would end the process.
    call.on("error", cancel);
    this.#start(watcher, call, context).catch((thrown: unknown) => {
      watcher.fail(toMasterError({ method, thrown, deps: this.#deps, context }));
    });
  }

  /** Ends all watches, so that clients resume them on another member from their last version. */
  endAll(error: MasterError): void {
    for (const watcher of [...this.#hostByWatcher.keys()]) watcher.fail(error);
  }

  async #start(watcher: Watcher, call: WatchCall, context: CallContext): Promise<void> {
    admitStream(call, this.#gate);
    requireNotRetired(this.#deps);
    const fromVersion = requireCount(call.request.from_version, "from_version");
    if (this.#hostByWatcher.size >= watchersCountMax) {
      const text = `this master serves ${String(watchersCountMax)} watches, the maximum: use another master`;
      throw new MasterError("overloaded", text);
    }
    const ofHost = [...this.#hostByWatcher.values()].filter((host) => host === context.peerHost);
    if (ofHost.length >= watchersPerHostMax) {
      const text = `${context.peerHost} has ${counted(ofHost.length, "watch", "watches")} on this master: close some of them first`;
      throw new MasterError("overloaded", text);
    }
    this.#hostByWatcher.set(watcher, context.peerHost);
    this.#deps.metrics.watchers(1);
    call.sendMetadata(new Metadata());
    const uuid = call.request.cluster_uuid;
    await this.#waitForVersion(fromVersion, uuid, context);
    if (context.signal.aborted) return;
    // A client with a version of another cluster starts from 0, so it gets a snapshot.
    const { state } = this.#deps.controlPlane.local();
    const isOfLostMasters = fromVersion < (state.adopted?.firstVersion ?? 0);
    watcher.run(isOfLostMasters || isOtherCluster(state, uuid) ? 0 : fromVersion);
  }

  /**
   * Waits until this member has applied `version`, or belongs to another cluster than `uuid`.
   *
   * @throws MasterError `no_leader` at the deadline.
   */
  async #waitForVersion(
    version: number,
    uuid: string | undefined,
    context: CallContext,
  ): Promise<void> {
    const { controlPlane } = this.#deps;
    const isApplied = (state: ClusterState): true | undefined =>
      (state.clusterUuid !== "" && state.version >= version) ||
      isOtherCluster(state, uuid) ||
      undefined;
    if (isApplied(controlPlane.local().state) === true) return;
    const { kind } = await awaitState(isApplied, context, this.#deps);
    switch (kind) {
      case "met":
      case "gone":
        // "gone" means that the client has cancelled.
        return;
      case "ended":
        throw stoppingError("stopping");
      case "expired": {
        const { state } = controlPlane.local();
        const has = state.clusterUuid === "" ? "nothing yet" : String(state.version);
        const text = `version ${String(version)} is ahead of this master, which has ${has}`;
        throw new MasterError("no_leader", `${text}: try again, or start again from 0`);
      }
    }
  }
}

function isOtherCluster(state: ClusterState, uuid: string | undefined): boolean {
  const clusterUuid = publicUuidOf(state);
  return uuid !== undefined && clusterUuid !== "" && uuid !== clusterUuid;
}

type QueuedWork =
  | {
      readonly kind: "delta";
      readonly delta: PastDelta;
      /**
       * Estimated size of the events. It is 0 for a version from before the start of the watch,
       * because the master's history of recent changes keeps that version in memory anyway.
       */
      readonly weightBytes: number;
    }
  | { readonly kind: "snapshot"; readonly events: EventStream };

/**
 * Sends events to one client through a bounded queue. A client that reads too slowly is
 * disconnected, and resumes from its last version.
 */
class Watcher {
  readonly #call: WatchCall;
  readonly #deps: ServerDeps;
  readonly #context: CallContext;
  readonly #onEnd: (status: number) => void;
  #subscription: Subscription | undefined;
  #ended = false;
  #scheduled = false;
  /** Versions and snapshots that are not encoded yet, in order. */
  #waiting: QueuedWork[] = [];
  #waitingBytes = 0;
  /** Number of waiting versions that were applied after the watch began. */
  #waitingLiveCount = 0;
  /** Encoded events that are not sent yet, in order. */
  #ready: Buffer[] = [];
  #readyBytes = 0;
  /** Events of a snapshot or of a large version, which are encoded one by one when they are sent. */
  #stream: EventStream | undefined;
  #inFlightBytes = 0;

  constructor(
    call: WatchCall,
    context: CallContext,
    deps: ServerDeps,
    onEnd: (status: number) => void,
  ) {
    this.#call = call;
    this.#context = context;
    this.#deps = deps;
    this.#onEnd = onEnd;
  }

  run(fromVersion: number): void {
    if (this.#ended) return;
    let live = false;
    const { controlPlane } = this.#deps;
    const sink: ResumingSink = {
      onDelta: (delta) => {
        this.#enqueue({ kind: "delta", delta, weightBytes: live ? weightOf(delta) : 0 });
      },
      onSnapshot: (state) => {
        this.#enqueue({ kind: "snapshot", events: snapshotEvents(state) });
      },
      onEnd: () => {
        this.fail(new MasterError("leader_lost", "this master can no longer follow the cluster"));
      },
    };
    const isMoved = (): boolean => controlPlane.leader().movedTo !== undefined;
    const reject = (): void => {
      this.fail(clusterMovedError(backendOf(controlPlane.local().state)));
    };
    const rejectNew = fromVersion === 0 ? reject : undefined;
    const filtered = withoutSourceVersions(sink, { isMoved, rejectNew });
    const subscription = controlPlane.watch(fromVersion, filtered);
    live = true;
    if (this.#isEnded()) subscription.close();
    else this.#subscription = subscription;
  }

  cancel(): void {
    this.#end(errorTable.cancelled.grpc);
  }

  fail(error: MasterError): void {
    if (this.#ended) return;
    const status = errorTable[error.code].grpc;
    this.#end(status);
    const leader = this.#deps.controlPlane.leader().grpcAddress;
    this.#call.emit("error", toStatus(error, leader, this.#context.requestId));
  }

  /**
   * A method, because TypeScript would assume that `#ended` is still false after the call of
   * `controlPlane.watch`, which can end the watch.
   */
  #isEnded(): boolean {
    return this.#ended;
  }

  #end(status: number): void {
    if (this.#ended) return;
    this.#ended = true;
    this.#subscription?.close();
    this.#waiting = [];
    this.#ready = [];
    this.#stream = undefined;
    this.#onEnd(status);
  }

  #enqueue(waiting: QueuedWork): void {
    if (this.#ended) return;
    this.#waiting.push(waiting);
    this.#adjustWaitingTotals(waiting, 1);
    this.#schedule();
  }

  #adjustWaitingTotals(waiting: QueuedWork, sign: 1 | -1): void {
    if (waiting.kind !== "delta" || waiting.weightBytes === 0) return;
    this.#waitingBytes += sign * waiting.weightBytes;
    this.#waitingLiveCount += sign;
  }

  /**
   * Defers `#flush` to the next iteration of the event loop, because new versions arrive while the
   * state machine applies a log entry.
   */
  #schedule(): void {
    if (this.#scheduled) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    if (this.#ended) return;
    try {
      if (this.#isTooSlow()) return;
      this.#encode();
      this.#write();
    } catch (thrown) {
      const failure = { method, thrown, deps: this.#deps, context: this.#context };
      this.fail(toMasterError(failure));
      if (thrown instanceof AssertionError) throw thrown;
    }
  }

  /**
   * Encodes only as much as the connection can take soon. Later versions wait until
   * `#stream` has ended.
   */
  #encode(): void {
    const slicer = new Slicer(this.#deps.clock);
    while (this.#stream === undefined && this.#readyBytes < eventBytesMax) {
      const next = this.#waiting[0];
      if (next === undefined) return;
      if (next.kind === "snapshot") {
        this.#stream = next.events;
      } else {
        const events = eventsOf(next.delta, () => slicer.due());
        if (events === undefined) {
          this.#schedule();
          return;
        }
        if ("next" in events) this.#stream = events;
        else for (const event of events) this.#addReady(event);
      }
      this.#waiting.shift();
      this.#adjustWaitingTotals(next, -1);
    }
  }

  #addReady(event: Buffer): void {
    this.#ready.push(event);
    this.#readyBytes += event.length;
  }

  #isTooSlow(): boolean {
    const bytes = this.#readyBytes + this.#waitingBytes;
    if (this.#waitingLiveCount <= watcherEventsMax && bytes <= watcherBytesMax) return false;
    this.#deps.metrics.watcherSlow();
    const waiting = counted(this.#waitingLiveCount, "version waits", "versions wait");
    const text = `the client reads this watch too slowly: ${waiting}, about ${String(bytes)} bytes`;
    this.fail(new MasterError("overloaded", `${text}: resume from the last complete version`));
    return true;
  }

  /**
   * Sends the events in `#ready`, then at most one event of `#stream`, because
   * `#stream.next()` encodes that event and so blocks the event loop.
   */
  #write(): void {
    while (!this.#ended && this.#inFlightBytes < watcherInFlightBytesMax) {
      const event = this.#ready.shift();
      if (event !== undefined) {
        this.#readyBytes -= event.length;
        this.#send(event);
        continue;
      }
      const step = this.#stream?.next();
      if (step === undefined) return;
      if (step.done === true) this.#stream = undefined;
      else if (step.value !== undefined) this.#send(step.value);
      this.#schedule();
      return;
    }
  }

  #send(event: Buffer): void {
    this.#inFlightBytes += event.length;
    this.#call.write(event, () => {
      this.#inFlightBytes -= event.length;
      if (!this.#ended) this.#schedule();
    });
  }
}

/** Estimates the size of the events of a version. Must be fast: it delays the state machine. */
function weightOf(delta: PastDelta): number {
  let bytes = 0;
  for (const change of delta.changes) {
    bytes += watchChangeBytes;
    if (change.kind === "index" && change.before === undefined && change.after !== undefined) {
      const { numberOfShards, numberOfReplicas } = change.after.settings;
      bytes += numberOfShards * (numberOfReplicas + 1) * watchCopyBytes;
    } else if (change.kind === "settings") {
      for (const [name, value] of Object.entries(delta.after.settings)) {
        bytes += name.length + value.length;
      }
    }
  }
  return bytes;
}
