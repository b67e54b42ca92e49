/** Visits every reachable state, breadth first, so that a counterexample is as short as possible. */
import { hash } from "node:crypto";

import { apiSteps, conflicts } from "./api.js";
import { isSettled, violationIn } from "./checks.js";
import type { Flight, Step, World } from "./model.js";
import { podSteps } from "./pod-steps.js";
import { raftSteps } from "./raft-steps.js";

export interface SearchResult {
  readonly statesCount: number;
  readonly stepsCount: number;
  /** Names of the kinds of steps that occurred, without their numbers. */
  readonly stepNames: ReadonlySet<string>;
  readonly violation: { readonly text: string; readonly steps: readonly string[] } | undefined;
}

export function explore(start: World): SearchResult {
  const graph = new StateGraph();
  let frontier = [{ world: start, id: graph.add(keyOf(start), start, undefined) }];
  while (frontier.length > 0) {
    const next: typeof frontier = [];
    for (const { world: before, id: from } of frontier) {
      for (const step of stepsFrom(before)) {
        const world = withoutDeadRequests(step.world);
        const key = keyOf(world);
        const known = graph.idOf(key);
        const id = known ?? graph.add(key, world, { from, name: step.name });
        graph.link(from, id, step);
        if (known !== undefined) continue;
        const text = violationIn(world);
        if (text !== undefined) return graph.result({ text, id });
        next.push({ world, id });
      }
    }
    frontier = next;
  }
  const id = graph.firstStuck();
  return graph.result(id === undefined ? undefined : { text: "no side ever accepts writes", id });
}

function* stepsFrom(world: World): Generator<Step, void> {
  yield* raftSteps(world);
  yield* podSteps(world);
  yield* apiSteps(world);
}

/**
 * Drops what cannot affect the future: requests with a conflict, repeats of a request that is still
 * on its way, and the memory of a master while nothing can damage the log.
 */
function withoutDeadRequests(world: World): World {
  const alive = world.flights
    .map((flight) => withoutOldSnapshot(flight, world))
    .filter((flight) => !isDead(flight, world));
  const byText = new Map(alive.map((flight) => [JSON.stringify(flight), flight]));
  const flights = [...byText].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, flight]) => flight);
  if (world.wasDeleted || world.budget.deletions > 0) return { ...world, flights };
  const pods = world.pods.map((pod, at) =>
    flights.some((flight) => flight.pod === at) ? pod : { ...pod, view: undefined },
  );
  return { ...world, flights, pods };
}

/** So an object that a late request would create is never deleted before that request arrives. */
function isDead({ requests }: Flight, world: World): boolean {
  const next = requests.find(({ kind }) => kind !== "snapshot");
  return requests.length === 0 || (next !== undefined && conflicts(world, next));
}

function withoutOldSnapshot(flight: Flight, { snapshot, budget }: World): Flight {
  const [first, ...requests] = flight.requests;
  const isOld = first?.kind === "snapshot" && first.view.position <= (snapshot?.position ?? 0);
  return isOld && budget.deletions === 0 ? { ...flight, requests } : flight;
}

function keyOf(world: World): string {
  // JSON omits the map of a survey.
  const surveys = world.rafts.map((raft) =>
    raft?.job?.at === "surveyed" ? [...raft.job.log.survey.slots] : [],
  );
  return hash("sha1", JSON.stringify([world, surveys]), "base64");
}

class StateGraph {
  readonly #ids = new Map<string, number>();
  readonly #parents: number[] = [];
  readonly #names: string[] = [];
  /** For each state, the states from which the masters reach it in one automatic step. */
  readonly #predecessors: number[][] = [];
  readonly #settled: number[] = [];
  readonly #interned = new Map<string, string>();
  #stepsCount = 0;

  idOf(key: string): number | undefined {
    return this.#ids.get(key);
  }

  add(
    key: string,
    world: World,
    origin: { readonly from: number; readonly name: string } | undefined,
  ): number {
    const id = this.#ids.size;
    this.#ids.set(key, id);
    this.#parents.push(origin?.from ?? -1);
    this.#names.push(this.#intern(origin?.name ?? ""));
    this.#predecessors.push([]);
    if (isSettled(world)) this.#settled.push(id);
    return id;
  }

  link(from: number, to: number, { isProgress, name }: Step): void {
    this.#stepsCount += 1;
    this.#intern(name);
    if (isProgress && from !== to) this.#predecessors[to]?.push(from);
  }

  /** The first state from which the masters cannot reach a settled one. */
  firstStuck(): number | undefined {
    const canSettle = new Uint8Array(this.#ids.size);
    const queue = [...this.#settled];
    for (const id of queue) canSettle[id] = 1;
    for (const id of queue) {
      for (const from of this.#predecessors[id] ?? []) {
        if (canSettle[from] === 0) queue.push(from);
        canSettle[from] = 1;
      }
    }
    const id = canSettle.indexOf(0);
    return id < 0 ? undefined : id;
  }

  result(found: { readonly text: string; readonly id: number } | undefined): SearchResult {
    const steps: string[] = [];
    for (let id = found?.id ?? 0; id > 0; id = this.#parents[id] ?? 0)
      steps.unshift(this.#names[id] ?? "");
    const stepNames = new Set(
      [...this.#interned.keys()].map((name) => name.replaceAll(/\d+/g, "")),
    );
    const violation = found && { text: found.text, steps };
    return { statesCount: this.#ids.size, stepsCount: this.#stepsCount, stepNames, violation };
  }

  #intern(name: string): string {
    const known = this.#interned.get(name);
    if (known === undefined) this.#interned.set(name, name);
    return known ?? name;
  }
}
