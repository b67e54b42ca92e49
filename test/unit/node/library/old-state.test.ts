/** A node that knows that its cluster state is old. */
import { expect, it, onTestFinished } from "vitest";

import { snapshotEvents } from "../../../../src/master/api/grpc/watch-events.js";
import { messages } from "../../../../src/common/net/protocol/load.js";
import { catchUpMsMax, leaderLagMsMax } from "../../../../src/node/library/replication/limits.js";
import { withCurrentIndex } from "../../../../src/node/library/routing/current-index.js";
import { StateBarrier } from "../../../../src/node/library/routing/state-barrier.js";
import { StateWatch, type Watch } from "../../../../src/node/library/routing/state-watch.js";
import { masterCallMs } from "../../../../src/node/server/limits.js";
import { IndexNames } from "../../../../src/node/server/requests/index-names.js";
import { applyWrites } from "../../../../src/node/server/requests/writes.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { indexCreate } from "../../../support/state/commands.js";
import { settledProbe, VirtualClock } from "../../../support/virtual-clock.js";

class Node {
  readonly clock = new VirtualClock();
  readonly plane = new FakeControlPlane(this.clock);
  readonly watch = new StateWatch(this.clock);
  readonly barrier: StateBarrier;
  readonly names: IndexNames;
  isCut = false;

  constructor() {
    const stopping = new AbortController();
    onTestFinished(() => {
      stopping.abort();
    });
    const tryEach = (): Promise<object> =>
      this.isCut ? Promise.reject(new Error("no master")) : Promise.resolve(this.plane.state);
    this.barrier = new StateBarrier({
      watch: this.watch,
      fence: { record: { clusterUuid: "" } },
      masters: { tryEach },
    } as never);
    this.names = new IndexNames({ view: this.watch.view, barrier: this.barrier });
    this.plane.accept(indexCreate("books"));
    this.watch.follow(this.#snapshots, silentLogger, stopping.signal).catch(expect.unreachable);
  }

  /** Returns the version of a change that the node misses. */
  async missChange(): Promise<number> {
    await this.clock.advance(1000);
    this.isCut = true;
    this.plane.accept(indexCreate("other"));
    return this.plane.state.version;
  }

  /** Returns the result, or the message of the error. */
  async outcomeOf(call: Promise<unknown>): Promise<unknown> {
    const outcome = call.catch((error: unknown) => (error as Error).message);
    await this.clock.advance(catchUpMsMax + 1);
    return outcome;
  }

  readonly #snapshots: Watch = async function* (this: Node) {
    for (const bytes of this.isCut ? [] : [...snapshotEvents(this.plane.state)]) {
      if (bytes) yield await Promise.resolve(messages.ClusterStateEvent.deserialize(bytes));
    }
  }.bind(this);
}

const isOld: unknown = expect.stringContaining("old cluster state");

it.each([
  ["a write", (names: IndexNames) => names.forWrite("books")],
  ["a read", (names: IndexNames) => names.forRead("books")],
  ["a search", (names: IndexNames) => names.forSearch("*", {})],
  ["a refresh", (names: IndexNames) => names.select("_all", {})],
])("%s is rejected until the node has a version that it was told of", async (_, use) => {
  const node = new Node();
  expect(await node.outcomeOf(node.watch.awaitVersion(await node.missChange()))).toBe(false);
  expect(await node.outcomeOf(use(node.names))).toEqual(isOld);
  expect(node.barrier.isOld).toBe(true);
  node.isCut = false;
  await node.clock.advance(1000);
  expect(await node.outcomeOf(use(node.names))).toBeTypeOf("object");
});

it("the version of a leader counts only if that leader still runs some seconds later", async () => {
  const node = new Node();
  const version = await node.missChange();
  node.watch.noteLeaderVersion(version);
  await node.clock.advance(leaderLagMsMax);
  expect(await node.outcomeOf(node.names.forRead("books"))).toMatchObject({ name: "books" });
  node.watch.noteLeaderVersion(version);
  expect(await node.outcomeOf(node.names.forRead("books"))).toEqual(isOld);
});

it("a version that does not exist blocks a node only until a master has responded", async () => {
  const node = new Node();
  await node.outcomeOf(node.watch.awaitVersion(1e12));
  await node.outcomeOf(node.names.forRead("books"));
  expect(await node.outcomeOf(node.names.forRead("books"))).toMatchObject({ name: "books" });
});

it.each(["books", "former"])(
  "a primary of %s with an old state serves only requests that know no newer index",
  async (indexName) => {
    const node = new Node();
    const newer = await node.missChange();
    const { uuid, version = 0 } = node.watch.view.find("books") ?? {};
    const served = (): Promise<object> => Promise.resolve({ refusal: "REFUSAL_NONE" });
    const copies = { find: () => ({ record: { indexName } }) };
    const calls = withCurrentIndex(
      { Write: served, Search: served } as never,
      node.watch,
      copies as never,
    );
    const outcomesFor = async (given: number | undefined): Promise<unknown[]> => {
      const request = { target: { index_uuid: uuid, index_version: given } } as never;
      return [
        await node.outcomeOf(calls.Write(request)),
        await node.outcomeOf(calls.Search(request)),
      ];
    };
    const rejected = [{ refusal: "REFUSAL_NOT_PRIMARY" }, isOld];
    expect(await outcomesFor(newer)).toMatchObject(rejected);
    expect(await outcomesFor(undefined)).toMatchObject(rejected);
    expect(await outcomesFor(version)).toEqual([await served(), await served()]);
  },
);

it.each(["b*", "books", "books,absent", "b*,-absent"])(
  "a change by query of %s starts after a limited time if the masters hang",
  async (expression) => {
    const { clock, watch, barrier } = new Node();
    await clock.advance(1000);
    barrier.onAllNodes = barrier.onThisNode = () => Promise.withResolvers<undefined>().promise;
    const names = new IndexNames({ view: watch.view, barrier });
    const found = names.forChange(expression, { ignore_unavailable: "true" }, clock);
    const hasEnded = settledProbe(found);
    await clock.advance(masterCallMs - 1);
    expect(hasEnded()).toBe(false);
    await clock.advance(1);
    expect(hasEnded()).toBe(true);
    expect(await found).toMatchObject([{ index: { name: "books" } }]);
  },
);

it("a change by query fails after a limited time on a node without a state", async () => {
  const { clock, barrier } = new Node();
  barrier.onAllNodes = barrier.onThisNode = () => Promise.withResolvers<undefined>().promise;
  const names = new IndexNames({ view: new StateWatch(clock).view, barrier });
  const failure = names.forChange("b*", {}, clock).catch(String);
  const hasEnded = settledProbe(failure);
  await clock.advance(masterCallMs);
  expect(hasEnded()).toBe(true);
  expect(await failure).toContain("no master has sent");
});

it("a write is acknowledged only after all nodes know its index", async () => {
  const node = new Node();
  await node.clock.advance(1000);
  const { view } = node.watch;
  const known = Promise.withResolvers<undefined>();
  const versions: number[] = [];
  const announce = (version: number): Promise<undefined> => {
    versions.push(version);
    return known.promise;
  };
  const router = { write: () => Promise.resolve([{ result: "created" }]) };
  const deps = { names: node.names, view, router, barrier: { announce } };
  const writes = [{ action: "index", index: "books", id: "a" }] as const;
  const written = applyWrites(deps as never, writes, {});
  const hasEnded = settledProbe(written);
  await node.clock.advance(1000);
  expect([hasEnded(), versions]).toEqual([false, [view.find("books")?.version]]);
  known.resolve(undefined);
  expect(await written).toMatchObject([{ result: "created" }]);
});
