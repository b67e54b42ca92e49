/**
 * The clients of a chaos run. Closed loops create, update, delete and get a few contended names
 * through any member, each write with a unique mark. One client creates names that are never
 * deleted, and one reads many names at once. They only record their calls and results.
 */
import { setTimeout as wait } from "node:timers/promises";

import { assertDefined } from "../../../src/common/base/assert.js";
import { createRandom, type Random } from "../../../src/common/base/random.js";
import type { IndexInput, IndexView } from "../linearizability/models/index-catalogue.js";
import { MasterClient } from "../../support/master-client.js";
import { call, createOnce, readMany } from "./calls.js";
import {
  activeNamesCount,
  backOffMs,
  callsPerNameMax,
  clientsCount,
  keptEveryMs,
  partReadEveryMs,
  thinkMs,
  wholeReadEveryMs,
} from "./limits.js";
import type { Recorder } from "./recorder.js";

/** Percent of the calls, cumulative: get, update, create, and the rest deletes. */
const getPercent = 35;
const updatePercent = 65;
const createPercent = 88;
const conditionalPercent = 50;

/** State shared by the loops. */
export interface Workload {
  /** API addresses of the members that can be called now. */
  readonly addresses: () => readonly string[];
  readonly recorder: Recorder;
  readonly seed: number;
  readonly stop: AbortSignal;
  /** Resolves when the next call may start. If omitted, calls start immediately. */
  readonly ready?: () => Promise<void>;
  /** Closed loops; absent = as many as in a chaos run. */
  readonly loopsCount?: number;
}

/** Runs all clients until `stop`, then waits for calls in flight. */
export async function runClients(workload: Workload): Promise<void> {
  const names = new Names();
  const { loopsCount = clientsCount } = workload;
  const loops = Array.from({ length: loopsCount }, (_, client) =>
    new IndexClient(workload, client + 1, names).run(),
  );
  await Promise.all([...loops, keepLoop(workload), readManyLoop(workload, names)]);
}

/** The contended names, and the last observed state of each. */
class Names {
  readonly #active: { readonly name: string; callsCount: number }[] = [];
  readonly #seen = new Map<string, IndexView>();
  #madeCount = 0;

  constructor() {
    while (this.#active.length < activeNamesCount) this.#active.push(this.#newName());
  }

  get active(): readonly string[] {
    return this.#active.map(({ name }) => name);
  }

  /** Picks a name for the next call. A name that has reached its limit is replaced. */
  pick(random: Random): string {
    const at = random.below(activeNamesCount);
    const chosen = assertDefined(this.#active[at], "a position among the names");
    chosen.callsCount += 1;
    if (chosen.callsCount >= callsPerNameMax) this.#active[at] = this.#newName();
    return chosen.name;
  }

  seen(name: string): IndexView | undefined {
    return this.#seen.get(name);
  }

  see(name: string, index: IndexView | undefined): void {
    if (index === undefined) this.#seen.delete(name);
    else this.#seen.set(name, index);
  }

  #newName(): { readonly name: string; callsCount: number } {
    this.#madeCount += 1;
    return { name: `chaos-${String(this.#madeCount)}`, callsCount: 0 };
  }
}

/** One closed loop. */
class IndexClient {
  readonly #workload: Workload;
  readonly #number: number;
  readonly #names: Names;
  readonly #random: Random;
  readonly #connections = new Map<string, MasterClient>();
  #address = "";
  #marksCount = 0;

  constructor(workload: Workload, number: number, names: Names) {
    this.#workload = workload;
    this.#number = number;
    this.#names = names;
    this.#random = createRandom(workload.seed * clientsCount + number);
  }

  async run(): Promise<void> {
    const { stop, ready } = this.#workload;
    this.#moveOn();
    while (!stop.aborted) {
      await ready?.();
      const good = await this.#callOnce();
      if (!good) this.#moveOn();
      await wait(good ? thinkMs : backOffMs);
    }
    for (const connection of this.#connections.values()) connection.close();
  }

  async #callOnce(): Promise<boolean> {
    const { recorder } = this.#workload;
    const input = this.#chooseInput();
    const calledAt = recorder.now();
    const outcome = await call(this.#connection(), input);
    recorder.record({ client: this.#number, calledAt, input }, outcome);
    if (outcome.kind !== "answered") return false;
    const { output } = outcome;
    if (output.kind === "read") this.#names.see(input.name, output.index);
    return true;
  }

  #chooseInput(): IndexInput {
    const random = this.#random;
    const name = this.#names.pick(random);
    const seen = this.#names.seen(name);
    const isConditional = random.below(100) < conditionalPercent && seen !== undefined;
    const kind = random.below(100);
    if (kind < getPercent) return { kind: "get", name };
    if (kind < updatePercent) {
      const update = { kind: "update", name, mark: this.#newMark() } as const;
      return isConditional ? { ...update, expectedVersion: seen.version } : update;
    }
    if (kind < createPercent) return { kind: "create", name, mark: this.#newMark() };
    return isConditional
      ? { kind: "delete", name, expectedUuid: seen.uuid }
      : { kind: "delete", name };
  }

  #newMark(): string {
    this.#marksCount += 1;
    return `${String(this.#number)}-${String(this.#marksCount)}`;
  }

  #connection(): MasterClient {
    const known = this.#connections.get(this.#address);
    if (known !== undefined) return known;
    const made = new MasterClient(this.#address);
    this.#connections.set(this.#address, made);
    return made;
  }

  /** Switches to any member, running or not, because real clients cannot know. */
  #moveOn(): void {
    this.#address = anyAddress(this.#workload, this.#random);
  }
}

function anyAddress({ addresses }: Pick<Workload, "addresses">, random: Random): string {
  const known = addresses();
  return assertDefined(known[random.below(known.length)], "a cluster has members");
}

/** Creates names that are never deleted, so no other call can explain their loss. */
async function keepLoop(workload: Workload): Promise<void> {
  const { addresses, recorder, seed, stop, ready } = workload;
  const random = createRandom(seed);
  for (let count = 1; !stop.aborted; count += 1) {
    await ready?.();
    await createOnce(anyAddress({ addresses }, random), {
      recorder,
      name: `kept-${String(count)}`,
    });
    await wait(keptEveryMs);
  }
}

/** Reads the contended names, and sometimes all names, each time from another member. */
async function readManyLoop(workload: Workload, names: Names): Promise<void> {
  const { recorder, stop, ready } = workload;
  const random = createRandom(workload.seed);
  let wholeReadMs = performance.now() + wholeReadEveryMs;
  while (!stop.aborted) {
    await ready?.();
    const isWhole = performance.now() >= wholeReadMs;
    if (isWhole) wholeReadMs = performance.now() + wholeReadEveryMs;
    await readMany(anyAddress(workload, random), {
      recorder,
      ...(isWhole ? {} : { names: names.active }),
    });
    await wait(partReadEveryMs);
  }
}
