/** The mode `chart`: an operator upgrades a release of the chart and rolls it back, under faults. */
import type { Random } from "../../../src/common/base/random.js";
import { featureVersions } from "../../../src/master/state/versions.js";
import { indexCreate } from "../../support/state/commands.js";
import type { MemoryDisk } from "../../support/storage/memory-disk.js";
import type { SimMode } from "../mode.js";
import { between, chance, exponential, pick, streamOf, wholeBetween } from "../seeded.js";
import { basicFaults } from "../site/basic-faults.js";
import { drawSiteConfig, type SiteConfig } from "../site/config.js";
import {
  type ActivePart,
  drawStep,
  type Effect,
  once,
  type Part,
  type Step,
} from "../site/part.js";
import type { RaftMachine } from "../site/raft-machine.js";
import type { Recovery } from "../site/recovery.js";
import { modeOf } from "../site/simulation.js";
import { Site } from "../site/site.js";
import { ChartChecker, isJustified } from "./chart-checker.js";
import { type Command, Helm } from "./helm.js";
import type { Ending, JobFaults } from "./job.js";
import { drawValues, raftCountMax, type Values } from "./revisions.js";
import { type Master, nameAsPod, Workloads } from "./workloads.js";

const checkMs = 250;

const releases: Part = {
  name: "releases",
  required: [
    ...["upgrade", "rollback"].flatMap((kind) =>
      ["succeeded", "failed", "killed"].map((ending) => `helm ${kind} ${ending}`),
    ),
    ...["adding the member", "removing the member", "deleting"].map((line) => `Job: ${line}`),
    ...["raft", "kubernetes"].map((side) => `cluster moved to ${side}`),
    "Job killed with a call in flight",
    "Job: new masters need empty volumes",
    "volume of another cluster",
    "Job: finishing the upgrade",
    "revision reached",
  ],
  draw,
  open: (site) => new Releases(site),
};

export const chartMode: SimMode = {
  ...modeOf("chart", [{ ...basicFaults, required: [] }, releases], drawConfig),
  largeSeedsCount: 300,
};

function drawConfig(seed: number): SiteConfig {
  const random = streamOf(seed, "chart config");
  return {
    ...drawSiteConfig(seed),
    mastersCount: pick(random, [1, 3, 3, raftCountMax]),
    unusedCount: 0,
    tickMs: 200,
    stormMs: wholeBetween(random, 40_000, 90_000),
    requestEveryMs: pick(random, [800, 1600]),
  };
}

function draw(random: Random, config: SiteConfig): Omit<Step, "no">[] {
  const steps: Omit<Step, "no">[] = [];
  const add = (kind: string, everyMs: number, firstMs = exponential(random, everyMs)): void => {
    for (let atMs = 3000 + firstMs; atMs < config.stormMs; atMs += exponential(random, everyMs)) {
      steps.push(drawStep(random, kind, atMs, exponential(random, 8000)));
    }
  };
  add("helm", pick(random, [10_000, 25_000]), between(random, 0, 3000));
  for (const kind of ["lossyJob", "unreachablePod", "slowPods", "deletePod"]) {
    if (chance(random, 0.4)) add(kind, 15_000);
  }
  // A data node could join the other cluster.
  if (config.dataNodesCount === 0 && chance(random, 0.4)) {
    steps.push(drawStep(random, "foreignVolume", 2999, 0));
  }
  return steps;
}

class Releases implements ActivePart {
  readonly effects: Readonly<Record<string, Effect>>;
  readonly #site: Site;
  readonly #workloads: Workloads;
  readonly #checker: ChartChecker;
  readonly #helm: Helm;
  readonly #faults: JobFaults = { lossRate: 0, unreachable: new Set<Master>() };
  /** True if the cluster starts with a release that cannot move it. */
  readonly #startsOld: boolean;
  #foreign: { readonly machine: RaftMachine; readonly disk: MemoryDisk } | undefined;
  #commands: Promise<void> = Promise.resolve();
  #commandsCount = 0;
  #result: { readonly values: Values; readonly ending: Ending } | undefined;

  constructor(site: Site) {
    const { startsOn, mastersCount: raftCount } = site.config;
    const workloads = new Workloads(site);
    this.#site = site;
    this.#workloads = workloads;
    this.#checker = new ChartChecker(site, workloads);
    this.#startsOld = site.seed % 6 === 0;
    if (this.#startsOld) site.featureVersion = featureVersions.moveRecord - 1;
    const mode = startsOn === "raft" ? "raft" : "auto";
    const values = { mode, raftCount, join: false, finishUpgrade: false, template: 0 } as const;
    this.#helm = new Helm(values, {
      site,
      workloads,
      checker: this.#checker,
      faults: this.#faults,
    });
    this.effects = { helm: once(this.#operate.bind(this)), ...this.#faultEffects() };
  }

  readonly found = async (): Promise<void> => {
    const { seed, config } = this.#site;
    const machine = this.#workloads.machines[seed % raftCountMax];
    if (machine !== undefined)
      this.#foreign = { machine, disk: await foreignDisk(machine, seed, config) };
    this.#helm.install();
    this.#workloads.reconcile();
    this.#checkRegularly();
  };

  /** The kubelet restarts every master. If that does not help, a check of liveness fails. */
  readonly expectsExit = (_: unknown, { code }: { readonly code: number }): boolean =>
    code === 78 || code === 79;

  readonly onCalm = (): void => {
    const random = streamOf(this.#site.seed, "last command");
    const helm = this.#helm;
    this.#workloads.hurry();
    this.#enqueue(async () => {
      const kind = chance(random, 0.5) && this.#mayReturnTo(helm.deployed) ? "rollback" : "upgrade";
      const values = kind === "rollback" ? helm.deployed : helm.last;
      this.#result = {
        values,
        ending: await helm.run({ kind, values, random, changesCountMax: Infinity }),
      };
    });
  };

  readonly finish = async (recovery: Recovery): Promise<void> => {
    const { findings, coverage } = this.#site;
    const idle = (): void => undefined;
    await recovery.until("Helm ends", () => this.#result !== undefined, idle);
    if (this.#result === undefined) return;
    const { values, ending } = this.#result;
    if (typeof ending !== "string") {
      const { error, facts } = ending;
      const hasReason = facts !== undefined && isJustified(error, values, facts);
      findings.expect(hasReason, "repeat", () => error);
      coverage.count("last revision rejected");
    } else {
      const differences = (): string[] => this.#checker.differencesFrom(values);
      for (let count = 0; count < 120 && differences().length > 0; count += 1) {
        if (!values.join) this.#unblockUpdate();
        await this.#site.pass(1000);
      }
      findings.expect(differences().length === 0, "repeat", () => differences().join("; "));
      coverage.count("revision reached");
    }
    await recovery.untilWritten("the cluster accepts writes after the last command");
  };

  /**
   * Without `join`, a master that the operator has never added exits with status 79. Kubernetes then
   * updates no further pod of the StatefulSet, so the operator deletes the outdated ones.
   */
  #unblockUpdate(): void {
    const { leftToOperator } = this.#checker;
    const workloads = this.#workloads;
    const blocks = (one: Master): boolean => workloads.pods.has(one) && one.exit?.code === 79;
    if ([...leftToOperator].some(blocks)) workloads.updateWithout(leftToOperator);
  }

  #faultEffects(): Record<string, Effect> {
    const workloads = this.#workloads;
    const faults = this.#faults;
    const podOf = ({ who }: Step): Master | undefined =>
      [...workloads.pods.keys()][Math.abs(who) % workloads.pods.size];
    return {
      lossyJob: ({ amount }) => {
        faults.lossRate = amount * 0.2;
        return () => (faults.lossRate = 0);
      },
      unreachablePod: (step) => {
        const master = podOf(step);
        if (master === undefined) return undefined;
        faults.unreachable.add(master);
        return () => faults.unreachable.delete(master);
      },
      slowPods: ({ amount }) => {
        workloads.slowRate = amount;
        return () => (workloads.slowRate = 0);
      },
      deletePod: once((step) => {
        const master = podOf(step);
        if (master !== undefined) workloads.terminate(master);
      }),
      foreignVolume: once(() => {
        if (this.#foreign === undefined || this.#site.clusterUuid === "") return;
        workloads.leaveVolume(this.#foreign.machine, this.#foreign.disk);
      }),
    };
  }

  /** Interrupts the running command. An interrupted command is often followed by another one. */
  #operate({ no }: Step): void {
    if (this.#site.clusterUuid === "") return;
    const random = streamOf(this.#site.seed, `command ${String(no)}`);
    this.#enqueue(async (isCurrent) => {
      let ending: Ending;
      do ending = await this.#helm.run(this.#drawCommand(random));
      while (isCurrent() && chance(random, ending === "killed" ? 0.8 : 0.3));
    });
  }

  #enqueue(work: (isCurrent: () => boolean) => Promise<void>): void {
    this.#commandsCount += 1;
    const no = this.#commandsCount;
    const isCurrent = (): boolean => no === this.#commandsCount;
    this.#helm.interrupt();
    this.#commands = this.#commands.then(() => (isCurrent() ? work(isCurrent) : undefined));
  }

  #drawCommand(random: Random): Command {
    const { history, last } = this.#helm;
    const changesCountMax = chance(random, 0.5) ? wholeBetween(random, 1, 14) : Infinity;
    const earlier = pick(random, history.slice(-3));
    if (chance(random, 0.3) && this.#mayReturnTo(earlier)) {
      return { kind: "rollback", values: earlier, random, changesCountMax };
    }
    const values = drawValues(random, last);
    const template = Math.max(values.template, this.#startsOld ? 1 : 0);
    // With `join`, the operator is responsible for the volumes of new pods.
    const hasForeign = [...this.#workloads.claims.values()].some((one) => one.isForeign);
    const leaves = this.#isAloneAndEmpty && values.raftCount > 1;
    const join = values.join && !hasForeign && !leaves;
    return { kind: "upgrade", values: { ...values, template, join }, random, changesCountMax };
  }

  /** With more peers, such a master leaves its cluster. With `join`, it forms no new one. */
  get #isAloneAndEmpty(): boolean {
    const { startsOn, mastersCount } = this.#site.config;
    const foundingVersion = 1;
    const version = this.#checker.newest?.version ?? 0;
    return startsOn === "raft" && mastersCount === 1 && version <= foundingVersion;
  }

  /** The image of the older release has no Job. */
  #mayReturnTo({ template }: Values): boolean {
    return !this.#startsOld || template > 0;
  }

  #checkRegularly(): void {
    this.#checker.check("the last change");
    this.#site.world.after(checkMs, () => {
      this.#checkRegularly();
    });
  }
}

/** Returns the disk of a cluster of one, whose master had the name of this pod. */
async function foreignDisk(
  { place }: RaftMachine,
  seed: number,
  config: SiteConfig,
): Promise<MemoryDisk> {
  const site = new Site(seed + 2 ** 19, { ...config, dataNodesCount: 0 });
  const machine = site.machines[place] as RaftMachine;
  nameAsPod(machine);
  machine.install({});
  await site.pass(3000);
  // A master leaves an empty cluster of one if it has peers.
  site.world.after(0, () => {
    site.clients.propose(machine, indexCreate("foreign"));
  });
  await site.pass(1000);
  machine.kill();
  return machine.disk;
}
