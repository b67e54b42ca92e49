/** Fan-out of versions: order, resuming, starting over, closing inside a callback, and bounds. */
import { describe, expect, it } from "vitest";

import { assertDefined } from "../../../../../src/common/base/assert.js";
import { historyVersionsMax } from "../../../../../src/master/cluster/limits.js";
import { WatchHub } from "../../../../../src/master/cluster/machine/watch-hub.js";
import type { StateDelta } from "../../../../../src/master/state/changes.js";
import {
  type ClusterState,
  type IndexRecord,
  initialState,
} from "../../../../../src/common/model/model.js";
import { RecordingSink } from "../../../../integration/contract/control-plane.suite.js";
import { collectGarbage } from "../../../../support/garbage.js";
import { indexCreate } from "../../../../support/state/commands.js";

function at(version: number): ClusterState {
  return { ...initialState(), version };
}

/** A hub with `count` versions published, and how to publish more. */
function hubAt(count: number): { readonly hub: WatchHub; readonly publish: () => void } {
  let state = at(0);
  const hub = new WatchHub(state);
  const publish = (): void => {
    const after = at(state.version + 1);
    const delta: StateDelta = { before: state, after, changes: [{ kind: "cluster" }] };
    state = after;
    hub.publish(delta);
  };
  for (let n = 0; n < count; n += 1) publish();
  return { hub, publish };
}

describe("a new watch on the cluster state", () => {
  it.each<[string, number | undefined, string[]]>([
    ["only new changes if it has no start version", undefined, ["5>6"]],
    ["only new changes if it starts at the current version", 5, ["5>6"]],
    ["the missed changes if it starts at an earlier version", 3, ["3>4", "4>5", "5>6"]],
    ["all changes if it starts at version 1", 1, ["1>2", "2>3", "3>4", "4>5", "5>6"]],
    ["a snapshot, then changes, if it starts at version 0", 0, ["=5", "5>6"]],
    ["nothing yet if its start version is just ahead of the current version", 6, []],
    ["nothing yet if its start version is far ahead of the current version", 100, []],
  ])("receives %s", (_, from, expected) => {
    const { hub, publish } = hubAt(5);
    const sink = new RecordingSink();
    hub.subscribe(from, sink);
    publish();
    expect(sink.got).toEqual(expected);
  });

  it("begins to receive changes once the state passes its start version", () => {
    const { hub, publish } = hubAt(2);
    const sink = new RecordingSink();
    hub.subscribe(4, sink);
    for (let n = 0; n < 4; n += 1) publish();
    expect(sink.got).toEqual(["4>5", "5>6"]);
  });

  it("receives an empty snapshot, then changes, if the state is at version 0", () => {
    const { hub, publish } = hubAt(0);
    const sink = new RecordingSink();
    hub.subscribe(0, sink);
    publish();
    expect(sink.got).toEqual(["=0", "0>1"]);
  });
});

describe("the change history for resuming watches", () => {
  it("falls back to a snapshot if a watch's start version is too old", () => {
    const { hub } = hubAt(historyVersionsMax + 10);
    const [old, oldest] = [new RecordingSink(), new RecordingSink()];
    hub.subscribe(9, old);
    hub.subscribe(10, oldest);
    expect(old.got).toEqual([`=${String(historyVersionsMax + 10)}`]);
    expect(oldest.got).toHaveLength(historyVersionsMax);
    expect(oldest.got[0]).toBe("10>11");
  });

  it("drops its oldest versions if it holds too many changes in total", () => {
    let state = at(0);
    const hub = new WatchHub(state);
    const heavy = Array.from({ length: 40_000 }, () => ({ kind: "cluster" }) as const);
    for (let n = 0; n < 10; n += 1) {
      const after = at(state.version + 1);
      hub.publish({ before: state, after, changes: heavy });
      state = after;
    }
    const sink = new RecordingSink();
    hub.subscribe(1, sink);
    expect(sink.got).toEqual(["=10"]);
  });
});

/** Publishes versions that bring an index with one large mapping, and take it away again. */
function churnMappings(hub: WatchHub, count: number): void {
  const field = { type: "text", index: true, store: false, analyzer: "", properties: {} };
  const fields = Array.from({ length: 5000 }, (_, i) => [`f${String(i)}`, field] as const);
  const mappings = { all: { ...field, properties: Object.fromEntries(fields) } };
  const index = { ...indexCreate("logs"), mappings, shards: [] } as unknown as IndexRecord;
  let state = at(0);
  hub.replace(state);
  for (let n = 0; n < count; n += 1) {
    const [before, after] = n % 2 === 0 ? [undefined, index] : [index, undefined];
    const next = at(state.version + 1);
    const change = { kind: "index", name: index.name, before, after } as const;
    hub.publish({ before: state, after: next, changes: [change] });
    state = next;
  }
}

describe("the watch history", () => {
  it("counts index mappings toward its memory limit", () => {
    const hub = new WatchHub(at(0));
    churnMappings(hub, 400);
    const sink = new RecordingSink();
    hub.subscribe(1, sink);
    expect(sink.got).toEqual(["=400"]);
  });

  it("frees the memory of the changes that it evicts", async () => {
    const hub = new WatchHub(at(0));
    const heavy = (): StateDelta["changes"] =>
      Array.from({ length: 40_000 }, () => ({ kind: "cluster" }) as const);
    const first = new WeakRef(heavy());
    let state = at(0);
    hub.replace(state);
    for (let n = 0; n < 20; n += 1) {
      const after = at(state.version + 1);
      hub.publish({ before: state, after, changes: n === 0 ? (first.deref() ?? []) : heavy() });
      state = after;
    }
    await collectGarbage();
    expect(first.deref()).toBeUndefined();
  });
});

describe("the change history for watches", () => {
  it("replays past versions without keeping their full states in memory", async () => {
    const { hub, publish } = hubAt(1);
    const passed = new WeakRef(assertDefined(stateOf(hub), "a state"));
    for (let n = 0; n < 3; n += 1) publish();
    await collectGarbage();
    expect(passed.deref()).toBeUndefined();
    const sink = new RecordingSink();
    hub.subscribe(1, sink);
    expect(sink.got).toEqual(["1>2", "2>3", "3>4"]);
  });
});

describe("replacing the whole cluster state", () => {
  it("sends a snapshot to all watches except those that start at the new version or later", () => {
    const { hub } = hubAt(5);
    const sinks = [undefined, 8, 20].map((from) => {
      const sink = new RecordingSink();
      hub.subscribe(from, sink);
      return sink;
    });
    hub.replace(at(8));
    hub.publish({ before: assertDefined(stateOf(hub), "a state"), after: at(9), changes: [] });
    expect(sinks.map((sink) => sink.got)).toEqual([["=8", "8>9"], ["8>9"], []]);
  });

  it("sends a snapshot to a watch that later resumes from an older version", () => {
    const { hub } = hubAt(5);
    hub.replace(at(8));
    const sink = new RecordingSink();
    hub.subscribe(4, sink);
    expect(sink.got).toEqual(["=8"]);
  });
});

/** The state that a new watcher from 0 is given. */
function stateOf(hub: WatchHub): ClusterState | undefined {
  let found: ClusterState | undefined;
  const sink = new RecordingSink();
  sink.onSnapshot = (state) => {
    found = state;
  };
  hub.subscribe(0, sink).close();
  return found;
}

describe("the dispatcher of cluster state watches", () => {
  it("sends no change to a watch that was just closed by another watch's callback", () => {
    const { hub, publish } = hubAt(1);
    const victim = new RecordingSink();
    const killer = new RecordingSink();
    killer.onDelta = () => {
      subscription.close();
    };
    hub.subscribe(undefined, killer);
    const subscription = hub.subscribe(undefined, victim);
    publish();
    expect(victim.got).toEqual([]);
    expect(hub.watcherCount).toBe(1);
  });

  it("stops delivering to a watch that closes itself in its callback", () => {
    const { hub, publish } = hubAt(1);
    const sink = new RecordingSink();
    const subscription = hub.subscribe(undefined, sink);
    sink.onDelta = () => {
      sink.got.push("once");
      subscription.close();
    };
    publish();
    publish();
    expect(sink.got).toEqual(["once"]);
  });

  it("sends no snapshot to a watch that was just closed by another watch's callback", () => {
    const { hub } = hubAt(1);
    const victim = new RecordingSink();
    const killer = new RecordingSink();
    killer.onSnapshot = () => {
      subscription.close();
    };
    hub.subscribe(undefined, killer);
    const subscription = hub.subscribe(undefined, victim);
    hub.replace(at(4));
    expect(victim.got).toEqual([]);
  });

  it("delivers each version exactly once to a watch that is opened inside a callback", () => {
    const { hub, publish } = hubAt(1);
    const inner = new RecordingSink();
    const outer = new RecordingSink();
    outer.onDelta = () => {
      if (inner.got.length === 0 && hub.watcherCount === 1) hub.subscribe(undefined, inner);
    };
    hub.subscribe(undefined, outer);
    publish();
    publish();
    expect(inner.got).toEqual(["2>3"]);
  });

  it("ends each watch exactly once when the dispatcher closes", () => {
    const { hub } = hubAt(1);
    const sink = new RecordingSink();
    hub.subscribe(undefined, sink);
    hub.close();
    hub.close();
    expect(sink.got).toEqual(["end"]);
  });
});
