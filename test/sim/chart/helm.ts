/** Helm's upgrades and rollbacks: the Job before the revision, the apply, and the Job after it. */
import type { Random } from "../../../src/common/base/random.js";
import { pause } from "../../../src/common/host/pause.js";
import {
  type ChangeDeps,
  changeMasters,
  finishUpgrade,
} from "../../../src/tools/hooks/master-changes.js";
import type { Revision } from "../../../src/tools/hooks/master-objects.js";
import { featureVersionMax } from "../../../src/master/state/versions.js";
import { between } from "../seeded.js";
import { type Ending, inFlightMsMax, Job, type JobDeps } from "./job.js";
import { changeKey, revisionOf, type Values } from "./revisions.js";

export interface Command {
  readonly kind: "upgrade" | "rollback";
  readonly values: Values;
  readonly random: Random;
  /** The command is interrupted when a Job has sent this many changes. */
  readonly changesCountMax: number;
}

export class Helm {
  /** Includes the revisions that have failed. */
  readonly history: Values[];
  deployed: Values;
  readonly #deps: JobDeps;
  #job: Job | undefined;
  #isInterrupted = false;

  constructor(values: Values, deps: JobDeps) {
    this.history = [values];
    this.deployed = values;
    this.#deps = deps;
  }

  get last(): Values {
    return this.history.at(-1) ?? this.deployed;
  }

  install(): void {
    this.#apply(this.deployed, this.deployed);
  }

  interrupt(): void {
    this.#isInterrupted = true;
    this.#job?.kill();
  }

  /** The previous command must have ended. */
  async run(command: Command): Promise<Ending> {
    const { site } = this.#deps;
    this.#isInterrupted = false;
    const ending = await this.#run(command);
    site.note(`helm ${command.kind}: ${JSON.stringify(ending)}`);
    site.coverage.count(`helm ${command.kind} ${typeof ending === "string" ? ending : "failed"}`);
    if (ending === "killed") await pause(site.world, inFlightMsMax);
    return ending;
  }

  async #run(command: Command): Promise<Ending> {
    const { site } = this.#deps;
    const { kind, values, random } = command;
    const revision = this.#revisionOf(values);
    const previous = kind === "upgrade" ? this.deployed : this.last;
    site.note(`helm ${kind} to ${JSON.stringify(values)}`);
    this.history.push(values);
    if (kind === "rollback" || this.#isDue(revision)) {
      const ending = await this.#runJob(command, (deps) => changeMasters(revision, deps));
      if (ending !== "succeeded") return ending;
    }
    await pause(site.world, between(random, 10, 2000));
    if (this.#isInterrupted) return "killed";
    if (site.server.isDown) return { error: "the API did not respond" };
    this.#apply(previous, values);
    if (kind === "upgrade" && values.finishUpgrade) {
      const release = String(featureVersionMax);
      const ending = await this.#runJob(command, (deps) => finishUpgrade(revision, release, deps));
      if (ending !== "succeeded") return ending;
      // All masters can have crashed since their response.
      const isFinished = [featureVersionMax, 0].includes(this.#deps.checker.featureVersion);
      site.findings.expect(isFinished, "upgrade finish", () => "the feature version is still old");
    }
    this.deployed = values;
    return "succeeded";
  }

  /** The condition of the hook `pre-upgrade` in master-changes.yaml. */
  #isDue({ mode, raftCount }: Revision): boolean {
    const { objects } = this.#deps.workloads;
    const set = objects.get("StatefulSet");
    if (mode === "k8s") return set !== undefined;
    const isMarked = set?.metadata.annotations?.[changeKey] !== undefined;
    return (
      objects.has("Deployment") || isMarked || (set?.spec?.replicas ?? raftCount) !== raftCount
    );
  }

  async #runJob(
    { values, random, changesCountMax }: Command,
    task: (deps: ChangeDeps) => Promise<void>,
  ): Promise<Ending> {
    await pause(this.#deps.site.world, between(random, 100, 1000));
    if (this.#isInterrupted) return "killed";
    this.#job = new Job(this.#revisionOf(values), random, this.#deps);
    this.#job.changesLeftCount = changesCountMax;
    return this.#job.run(task);
  }

  /** A three-way merge keeps the fields and the objects that neither revision has. */
  #apply(previous: Values, values: Values): void {
    const { site, workloads, checker } = this.#deps;
    const { manifests, mode } = this.#revisionOf(values);
    const count = workloads.objects.get("StatefulSet")?.spec?.replicas ?? Infinity;
    for (const machine of workloads.machines.slice(count, values.raftCount)) {
      if (mode === "raft" && values.join) checker.leftToOperator.add(machine);
    }
    for (const one of manifests) {
      workloads.write(one.kind, (old) => ({
        ...one,
        metadata: { ...old?.metadata, ...one.metadata },
        data: { ...old?.data, ...one.data },
      }));
    }
    for (const { kind } of this.#revisionOf(previous).manifests) {
      if (manifests.every((one) => one.kind !== kind)) workloads.objects.delete(kind);
    }
    site.note("Helm applies the revision");
    checker.check("Helm's apply");
  }

  #revisionOf(values: Values): Revision {
    return revisionOf(values, this.#deps.site.pods.length);
  }
}
