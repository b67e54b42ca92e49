import { describe, expect, it, onTestFinished } from "vitest";

import { pause } from "../../../../src/common/host/pause.js";
import { Masters } from "../../../../src/node/library/network/masters.js";
import { StateWatch, type Watch } from "../../../../src/node/library/routing/state-watch.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { MasterFront } from "../../../support/node-library/master-front.js";
import { settledProbe, VirtualClock } from "../../../support/virtual-clock.js";

class Client {
  readonly clock = new VirtualClock();
  readonly limits = { deadlineMs: 10_000, signal: new AbortController().signal };
  readonly fronts: MasterFront[];
  readonly masters: Masters<MasterFront>;
  readonly first: MasterFront;
  changesCount = 0;

  constructor(mastersCount = 3) {
    this.fronts = Array.from({ length: mastersCount }, () => new MasterFront(this.clock));
    this.masters = new Masters(this.fronts, this.clock);
    this.first = this.masters.current;
    this.masters.onSelected(() => (this.changesCount += 1));
  }

  call(): Promise<unknown> {
    return this.masters.call("NodeHeartbeat", {}, this.limits);
  }

  async succeedsWithin(limitMs: number, call: Promise<unknown> = this.call()): Promise<void> {
    expect(await this.clock.advanceUntil(settledProbe(call), limitMs)).toBe(true);
    await call;
  }

  /** The first stream has a snapshot of version 7. Returns the first version of each stream. */
  follow(watch: StateWatch, piecesCount: number, pieceMs: number): number[] {
    const { clock } = this;
    const versions: number[] = [];
    const events: Watch = async function* (request, signal) {
      const count = versions.push(request.from_version) === 1 ? piecesCount : 0;
      for (let at = 1; at <= count && !signal.aborted; at += 1) {
        const piece = { type: "EVENT_TYPE_SNAPSHOT", version: 7, payload: Buffer.alloc(0) };
        yield { ...piece, last_of_version: at === count } as never;
        await pause(clock, pieceMs, signal);
      }
      await pause(clock, 1e9, signal);
    };
    const stopping = new AbortController();
    const following = watch.follow(events, silentLogger, stopping.signal, this.masters);
    onTestFinished(() => {
      stopping.abort();
      return following;
    });
    return versions;
  }
}

describe("the calls of a data node", () => {
  it("skip two silent masters at once, with one probe for all calls", async () => {
    const client = new Client(5);
    for (const front of client.fronts.slice(0, 2)) front.isSilent = true;
    const read = client.masters.tryEach((front) => front.call("GetAccess", {}, client.limits));
    await client.succeedsWithin(350, Promise.all([read, client.call(), client.call()]));
    await client.clock.advance(11_000);
    expect(client.fronts.map((front) => front.callsCount)).toEqual([3, 0, 3, 0, 0]);
    expect([client.first.probesCount, client.changesCount]).toEqual([1, 1]);
  });

  it("leave a master that turns silent during a long call", async () => {
    const client = new Client();
    client.first.workMs = 9000;
    const call = client.call();
    await client.clock.advance(3000);
    client.first.isSilent = true;
    await client.succeedsWithin(750, call);
  });

  it.each([{ workMs: 9000 }, { roundTripMs: 300 }])(
    "are not repeated with %o",
    async (slowness) => {
      const client = new Client();
      for (const front of client.fronts) Object.assign(front, slowness);
      await client.succeedsWithin(10_000);
      expect(client.fronts.map((front) => front.callsCount)).toEqual([1, 0, 0]);
    },
  );

  it("change the master only once if each selected master is slow", async () => {
    const client = new Client();
    for (let round = 0; round < 50; round += 1) {
      for (const front of client.fronts) front.roundTripMs = 2;
      client.masters.current.roundTripMs = 600;
      await client.succeedsWithin(1000);
      await client.clock.advance(2000);
    }
    expect(client.changesCount).toBe(1);
  });

  it("stay with their master after a stall of the node", async () => {
    const client = new Client();
    client.first.isSilent = true;
    const call = client.call();
    await client.clock.advance(101);
    client.clock.stall(1500);
    await client.clock.advance(20);
    client.first.isSilent = false;
    await client.succeedsWithin(100, call);
    expect(client.changesCount).toBe(0);
  });

  it.each([1, 3])("wait if all of %i masters are silent", async (count) => {
    const client = new Client(count);
    for (const front of client.fronts) front.isSilent = true;
    const call = client.call();
    await client.clock.advance(9000);
    client.first.isSilent = false;
    await client.succeedsWithin(100, call);
    expect(client.changesCount).toBe(0);
  });

  it("get the response of a slow master if the repetition fails", async () => {
    const client = new Client();
    client.first.roundTripMs = 1500;
    const call = client.masters.repeatIfSilent(client.first, (front) =>
      front === client.first ? front.call("", {}, client.limits) : Promise.reject(new Error("no")),
    );
    await client.succeedsWithin(2000, call);
  });
});

describe("the watch of a data node", () => {
  it("causes no probe until a version is missing, and then resumes elsewhere", async () => {
    const client = new Client();
    const watch = new StateWatch(client.clock);
    const versions = client.follow(watch, 1, 0);
    await client.succeedsWithin(10);
    watch.noteLeaderVersion(7);
    await client.clock.advance(60_000);
    expect(client.first.probesCount).toBe(0);
    client.first.isSilent = true;
    watch.noteLeaderVersion(8);
    await client.clock.advance(350);
    expect(versions).toEqual([0, 7]);
  });

  it.each([
    ["completes a slow snapshot", 1000, [0, 7]],
    ["gives up a stopped snapshot", 60_000, [0, 0]],
  ])("%s of the previous master", async (_, pieceMs, expected) => {
    const client = new Client();
    const versions = client.follow(new StateWatch(client.clock), 5, pieceMs);
    await client.clock.advance(10);
    client.masters.selectNext();
    await client.clock.advance(5000);
    expect(versions).toEqual(expected);
  });
});
