/**
 * Implements `ControlPlane.watch`: delivers each new version of the state to the watchers of this
 * member. A limited history of recent versions lets watchers resume after an interruption. The sink
 * (callbacks) of a watcher is called synchronously and must limit its own queue, because the hub
 * stores only the last version that each watcher has received.
 */
import { assert } from "../../../common/base/assert.js";
import { pastOf, type PastDelta, type StateDelta } from "../../state/changes.js";
import type { ClusterState, IndexRecord } from "../../../common/model/model.js";
import { bytesOfMappings, bytesOfText } from "../../state/mappings/shared-mappings.js";
import { bytesOfMetadata, entryBytes } from "../../state/encoding/state-size.js";
import type { ResumingSink, Subscription } from "../control-plane.js";
import { historyBytesMax, historyVersionsMax } from "../limits.js";

interface Watcher {
  /** Deltas of new versions contain the full state, deltas from the history do not. */
  readonly sink: ResumingSink;
  version: number;
}

const changeBytesEstimate = 512;
/**
 * A replaced value is also in the encoded events, and V8 lets a fuller heap collect more garbage.
 */
const valueWeight = 4;

export class WatchHub {
  readonly #watchers = new Set<Watcher>();
  #state: ClusterState;
  #history: (PastDelta | undefined)[] = [];
  /** The estimated size of each delta in `#history`. */
  #deltaBytes: number[] = [];
  /** Position in `#history` of the oldest delta that has not been dropped. */
  #historyStart = 0;
  #historyBytes = 0;

  constructor(state: ClusterState) {
    this.#state = state;
  }

  get watcherCount(): number {
    return this.#watchers.size;
  }

  publish(delta: StateDelta): void {
    assert(delta.before === this.#state, "deltas follow each other");
    assert(delta.after.version > delta.before.version, "a delta increases the version");
    // Watchers may know some of the skipped versions, from the lost side of a move.
    if (delta.after.version > delta.before.version + 1) {
      this.replace(delta.after);
      return;
    }
    this.#state = delta.after;
    this.#history.push(pastOf(delta, this.#history.at(-1)));
    const bytes = bytesOf(delta);
    this.#deltaBytes.push(bytes);
    this.#historyBytes += bytes;
    this.#trim();
    for (const watcher of [...this.#watchers]) {
      // The sink of an earlier watcher in this loop may have closed this watcher.
      if (!this.#watchers.has(watcher) || delta.after.version <= watcher.version) continue;
      watcher.version = delta.after.version;
      watcher.sink.onDelta(delta);
    }
  }

  replace(state: ClusterState): void {
    this.#state = state;
    this.#history = [];
    this.#deltaBytes = [];
    this.#historyStart = 0;
    this.#historyBytes = 0;
    for (const watcher of [...this.#watchers]) {
      if (!this.#watchers.has(watcher) || state.version <= watcher.version) continue;
      watcher.version = state.version;
      watcher.sink.onSnapshot(state);
    }
  }

  subscribe(fromVersion: number | undefined, sink: ResumingSink): Subscription {
    const watcher: Watcher = { sink, version: fromVersion ?? this.#state.version };
    this.#watchers.add(watcher);
    if (watcher.version < this.#state.version || fromVersion === 0) this.#catchUp(watcher);
    return {
      close: () => {
        this.#watchers.delete(watcher);
      },
    };
  }

  close(): void {
    const watchers = [...this.#watchers];
    this.#watchers.clear();
    for (const watcher of watchers) watcher.sink.onEnd();
  }

  #catchUp(watcher: Watcher): void {
    const oldest = this.#history[this.#historyStart]?.before.version ?? this.#state.version;
    if (watcher.version === 0 || watcher.version < oldest) {
      watcher.version = this.#state.version;
      watcher.sink.onSnapshot(this.#state);
      return;
    }
    const first = this.#historyStart + (watcher.version - oldest);
    for (const delta of this.#history.slice(first)) {
      if (!this.#watchers.has(watcher)) return;
      assert(delta?.before.version === watcher.version, "history has no gap");
      watcher.version = delta.after.version;
      watcher.sink.onDelta(delta);
    }
  }

  #trim(): void {
    while (
      this.#history.length - this.#historyStart > historyVersionsMax ||
      this.#historyBytes > historyBytesMax
    ) {
      const oldestBytes = this.#deltaBytes[this.#historyStart];
      assert(oldestBytes !== undefined, "a history over its bound is not empty");
      this.#historyBytes -= oldestBytes;
      // The delta can be the last reference to long settings, or to the mappings of an index.
      this.#history[this.#historyStart] = undefined;
      this.#historyStart += 1;
    }
    // Releases memory when more than half of the array is unused, so that the cost per version is
    // constant.
    if (this.#historyStart * 2 > this.#history.length) {
      this.#history = this.#history.slice(this.#historyStart);
      this.#deltaBytes = this.#deltaBytes.slice(this.#historyStart);
      this.#historyStart = 0;
    }
  }
}

function bytesOf({ before, after, changes }: PastDelta): number {
  let bytes = changeBytesEstimate;
  for (const change of changes) {
    bytes += changeBytesEstimate;
    if (change.kind === "index") bytes += bytesOfIndex(change.before, change.after);
    if (change.kind === "tombstone") bytes += bytesOfIndex(change.before?.kept, undefined);
    if (change.kind === "template") bytes += valueWeight * bytesOfText(change.before?.body ?? "");
    if (change.kind === "settings") bytes += replacedBytes(before.settings, after.settings);
  }
  return bytes;
}

/**
 * Estimates what only the history keeps of an index. The new values are in the state, and count
 * when a later change replaces them.
 */
function bytesOfIndex(before: IndexRecord | undefined, after: IndexRecord | undefined): number {
  let bytes = (after?.shards.length ?? 0) * changeBytesEstimate;
  if (before === undefined) return bytes;
  if (before.mappings !== after?.mappings) bytes += valueWeight * bytesOfMappings(before.mappings);
  const isShared = before.settings === after?.settings && before.aliases === after.aliases;
  return isShared ? bytes : bytes + valueWeight * bytesOfMetadata(before);
}

function replacedBytes(before: ClusterState["settings"], after: ClusterState["settings"]): number {
  let bytes = 0;
  for (const [key, value] of Object.entries(before)) {
    bytes += entryBytes + (value === after[key] ? 0 : valueWeight * bytesOfText(value));
  }
  return bytes;
}
