/** An operator undeletes an index under a new name, and at once changes it by query. */
import type { Random } from "../../../../src/common/base/random.js";
import { RestError } from "../../../../src/common/rest/errors.js";
import { catchUpMsMax } from "../../../../src/node/library/replication/limits.js";
import { QueryChange } from "../../../../src/node/server/changes/query-change.js";
import { masterCallMs } from "../../../../src/node/server/limits.js";
import { itemError } from "../../../../src/node/server/requests/errors.js";
import { runSimulatedAdmin } from "../../../support/cli/simulated-admin.js";
import { between, chance, pick, streamOf, wholeBetween } from "../../seeded.js";
import { routerOf } from "../drills.js";
import { cut, runFault } from "../faults.js";
import type { Scene } from "../scene.js";
import { type NodeState, NodeStates } from "./node-states.js";
import { destination } from "./observed-change.js";

const silences = ["no master", "one master", "each master"] as const;
const effects = [
  { kind: "delete" },
  { kind: "update" },
  { kind: "copy", destination, action: "index" },
] as const;
const waitMs = 3000;
const lateOrdersMs = 1000;
/** Each silence outlasts the time for which a change may wait. */
const silenceMs = {
  "one master": masterCallMs + 1000,
  "each master": masterCallMs + catchUpMsMax + 1000,
};

export const requiredOfUndeletes: readonly string[] = [
  ...silences.map((silence) => `undelete: ${silence} is silent`),
  "undelete: change succeeds",
  "undelete: change fails",
  "search of a copy with a former name",
];

interface Start {
  readonly atMs: number;
  /** The versions of the coordinator and of the masters. */
  readonly known: number;
  readonly newest: number;
}

export class Undeletes {
  readonly #scene: Scene;
  readonly #random: Random;

  constructor(scene: Scene, seed: number) {
    this.#scene = scene;
    this.#random = streamOf(seed, "undeletes");
  }

  async runInStorm(): Promise<void> {
    const scene = this.#scene;
    const endMs = scene.nowMs + scene.config.stormMs;
    const states = new NodeStates(scene, this.#random);
    // A node is ready only after it has received its first state.
    while (!states.all.every(({ watch }) => watch.view.isKnown)) await scene.wait(100);
    for (let round = 0; scene.nowMs < endMs; round += 1) {
      const name = `undone${round}`;
      const writtenCount = await this.#fillAndDelete(name);
      if (writtenCount > 0) await this.#undeleteAndChange(states, name, writtenCount);
      for (const one of [name, `${name}.old`])
        if (scene.state.indices.has(one)) await this.#admin(`index delete ${one}`);
      await scene.wait(100);
    }
    states.stop();
  }

  /** Returns the number of acknowledged documents, or 0 after a failure. */
  async #fillAndDelete(name: string): Promise<number> {
    const scene = this.#scene;
    if (!(await this.#create(name))) return 0;
    const writes = Array.from(
      { length: wholeBetween(this.#random, 1, 5) },
      (_, at) => ({ action: "index", id: `${name} ${at}`, source: Buffer.from("x") }) as const,
    );
    const outcomes = await routerOf(scene, name).write(name, writes, waitMs);
    const areOrdersLate = !scene.config.isCalm && chance(this.#random, 0.4);
    const ways = scene.nodes.map(({ nodeId }) => `master ${nodeId}`);
    if (areOrdersLate) runFault(scene, "late orders", () => cut(scene, ways, lateOrdersMs));
    if (!(await this.#admin(`index delete ${name}`))) return 0;
    await scene.wait(between(this.#random, 0, areOrdersLate ? 50 : 2000));
    return outcomes.filter(({ result }) => result === "created").length;
  }

  async #undeleteAndChange(states: NodeStates, name: string, writtenCount: number): Promise<void> {
    const [scene, random] = [this.#scene, this.#random];
    if (chance(random, 0.5)) await this.#create(name);
    if (!(await this.#admin(`index undelete ${name} --as ${name}.old`))) return;
    const state = pick(random, states.all);
    const silence = pick(random, ["no master", ...silences] as const);
    scene.coverage.count(`undelete: ${silence} is silent`);
    const expression = pick(random, [`${name}.*`, `${name}.old`, `${name}.*,absent`]);
    const [result] = await Promise.all([
      this.#change(states, state, expression),
      this.#silence(state, silence),
    ]);
    const hasFailed = typeof result === "string";
    const event = `undelete: change ${hasFailed ? "fails" : "succeeds"}`;
    scene.note(`${event} on ${state.node.nodeId}, while ${silence} is silent: ${result}`);
    scene.coverage.count(event);
    // Without a master, a node cannot know that its state is old.
    if (silence === "each master") return;
    // A calm run moves primaries, which ends their scrolls.
    const isRight = hasFailed
      ? !scene.config.isCalm || result.includes("has left node")
      : result >= writtenCount;
    const text = (): string => `${name}.old has ${writtenCount}, but the result is ${result}`;
    scene.findings.expect(isRight, "undelete", text);
  }

  /** Returns the number of changed documents, or the text of a failure. */
  async #change(
    states: NodeStates,
    state: NodeState,
    expression: string,
  ): Promise<number | string> {
    const scene = this.#scene;
    const deps = states.coordinatorOn(state);
    const start = { atMs: scene.nowMs, known: state.watch.version, newest: scene.state.version };
    const query = { ignore_unavailable: "true" };
    const indices = await deps.names.forChange(expression, query, deps.clock).catch(itemError);
    this.#checkWait(states, state, start);
    if (indices instanceof RestError) return indices.message;
    const change = new QueryChange(deps, {
      effect: pick(this.#random, effects),
      indices,
      search: { query: undefined, sort: [], size: 3 },
      skipsConflicts: false,
      documentsCountMax: Infinity,
      documentsPerSec: Infinity,
      keepAliveMs: 60_000,
      waitMs,
      owner: "operator",
      heldBytes: 0,
    });
    const response = await change.run(new AbortController().signal).catch(itemError);
    if (response instanceof RestError) return response.message;
    if (response.failures.length > 0) return JSON.stringify(response.failures);
    return response.created + response.updated + response.deleted;
  }

  #checkWait(states: NodeStates, { watch }: NodeState, { atMs, known, newest }: Start): void {
    const { nowMs, findings, config } = this.#scene;
    const tookMs = Math.floor(nowMs - atMs);
    // After the masters, a node waits for a version that it knows of.
    const limitMs = masterCallMs + (watch.newestVersion > known ? catchUpMsMax : 0);
    findings.expect(tookMs <= limitMs, "deadline", () => `a change waits ${tookMs} ms`);
    if (!config.isCalm || tookMs >= masterCallMs - 1) return;
    const late = states.all.find((one) => one.watch.version < newest);
    findings.expect(!late, "undelete", () => `a change does not wait for ${late?.node.nodeId}`);
  }

  async #silence(state: NodeState, silence: (typeof silences)[number]): Promise<void> {
    if (silence === "no master") return;
    const fronts = silence === "one master" ? [state.masters.current] : state.fronts;
    for (const front of fronts) front.isSilent = true;
    await this.#scene.wait(silenceMs[silence]);
    for (const front of fronts) front.isSilent = false;
  }

  async #create(name: string): Promise<boolean> {
    const created = this.#scene.cluster.createIndex(name, wholeBetween(this.#random, 1, 2), 1);
    return created.then(
      () => true,
      () => false,
    );
  }

  async #admin(line: string): Promise<boolean> {
    const { exit, output } = await runSimulatedAdmin(this.#scene.cluster, line);
    this.#scene.note(`quidditch-admin ${line}: exit ${exit}: ${output}`);
    return exit === 0;
  }
}
