/**
 * One run with both kinds of masters. First the steps of all parts run while clients write and
 * read. Then the faults end, and the cluster must accept writes, also after all masters restart.
 */
import { assertDefined } from "../../../src/common/base/assert.js";
import { libraryPrimary } from "../data-nodes.js";
import type { Drawn, ModeName, SimMode } from "../mode.js";
import { drawPlan, type Request } from "../plan.js";
import { chance, streamOf } from "../seeded.js";
import { requestKinds } from "./aimed-faults.js";
import { drawSiteConfig, type SiteConfig } from "./config.js";
import { type ActivePart, type Effect, once, type Part, type Step, type Undo } from "./part.js";
import { Recovery } from "./recovery.js";
import type { SiteMaster } from "./site-master.js";
import { Site } from "./site.js";

const nodesCheckMs = 250;
const lostAfterSetting = "cluster.masters.replace_lost_after";

const required: readonly string[] = [
  ...["raft", "kubernetes"].flatMap((side) => [
    `write acknowledged: ${side}`,
    `read answered: ${side}`,
    `all masters restarted: ${side}`,
  ]),
  "primary acts in a new term",
  libraryPrimary,
];

interface SitePlan {
  readonly faults: readonly Step[];
  readonly requests: readonly Request[];
}

export function modeOf(
  name: ModeName,
  parts: readonly Part[],
  drawConfig: (seed: number) => SiteConfig = drawSiteConfig,
): SimMode {
  return {
    name,
    required: [...required, ...parts.flatMap((part) => part.required)],
    largeSeedsCount: 1000,
    draw: (seed) => draw(seed, parts, drawConfig(seed)),
    simulate: (seed, dropped) => {
      const { config, plan } = draw(seed, parts, drawConfig(seed));
      const stays = ({ no }: { readonly no: number }): boolean => !dropped.has(no);
      const rest = { faults: plan.faults.filter(stays), requests: plan.requests.filter(stays) };
      const site = new Site(seed, config);
      return site.execute(() => new SiteSimulation(site, parts).run(rest));
    },
  };
}

function draw(
  seed: number,
  parts: readonly Part[],
  config: SiteConfig,
): { config: SiteConfig & Drawn["config"]; plan: SitePlan } {
  const { requests } = drawPlan(seed, { ...config, faults: [] });
  const random = streamOf(seed, "drill");
  const drill = parts
    .flatMap((part) => part.drills ?? [])
    .find((one) => one.suits(config) && chance(random, 0.1));
  const steps = parts
    .flatMap((part) => part.draw(streamOf(seed, part.name), config))
    .map((step) => ({ ...step, atMs: step.atMs + (drill?.lastsMs ?? 0) }));
  const faults = [...(drill?.draw(random) ?? []), ...steps]
    .filter(({ atMs }) => atMs < config.stormMs)
    .sort((a, b) => a.atMs - b.atMs)
    .map((step, at) => ({ ...step, no: requests.length + at + 1 }));
  return { config: { ...config, ...(drill && { drill: drill.name }) }, plan: { faults, requests } };
}

class SiteSimulation {
  readonly #site: Site;
  readonly #parts: readonly ActivePart[];
  readonly #effects: ReadonlyMap<string, Effect>;
  readonly #recovery: Recovery;
  readonly #undos = new Set<Undo>();
  #isCalm = false;

  constructor(site: Site, parts: readonly Part[]) {
    this.#site = site;
    this.#parts = parts.map((part) => part.open(site));
    const recovery = new Recovery(
      site,
      this.#parts.flatMap((part) => part.remedies ?? []),
    );
    this.#recovery = recovery;
    this.#effects = new Map([
      ...this.#parts.flatMap(({ effects }) => Object.entries(effects)),
      ["followAdvice", once(recovery.followAdvice.bind(recovery))],
    ]);
    site.expectsExit = (master, exit) =>
      this.#parts.some(({ expectsExit }) => expectsExit?.(master, exit) === true);
  }

  async run(plan: SitePlan): Promise<void> {
    const site = this.#site;
    const { world } = site;
    const founder = this.#parts.find(({ found }) => found !== undefined);
    await founder?.found?.();
    world.after(0, () => {
      site.nodes.start();
      if (site.nodes.count > 0) this.#checkNodes();
      if (founder === undefined) this.#found();
    });
    site.schedule(plan.faults, (step) => {
      this.#schedule(step);
    });
    site.schedule(plan.requests, (request) => {
      site.clients.send(request);
    });
    await site.pass(site.config.stormMs);
    await this.#calm();
  }

  #found(): void {
    const { config, machines, pods } = this.#site;
    if (config.startsOn === "kubernetes") {
      for (const pod of pods) pod.deploy();
      return;
    }
    const founders = machines.slice(0, config.mastersCount);
    const peers = founders.map(({ peerAddress }) => peerAddress);
    for (const machine of founders) machine.install({ peers });
    if (!config.hasSpare) return;
    machines[founders.length]?.install({ peers, join: true, joinsAsSpare: true });
    this.#site.world.after(3000, () => {
      const changes = { [lostAfterSetting]: "3s" };
      const leader = this.#site.raftLeader();
      if (leader !== undefined)
        this.#site.clients.propose(leader, { kind: "cluster.settings", changes });
    });
  }

  /** A state that has lost writes may use the term of a primary again. */
  #checkNodes(): void {
    const { world, nodes, history } = this.#site;
    world.after(nodesCheckMs, () => {
      if (history.lossesCount > 0) return;
      nodes.check();
      this.#checkNodes();
    });
  }

  #schedule(step: Step): void {
    const { trigger } = step;
    if (trigger === undefined) {
      this.#inflict(step, undefined);
      return;
    }
    this.#site.triggers.arm(trigger, (cause) => {
      const inflict = (): void => {
        this.#inflict(step, cause);
      };
      if (requestKinds.has(step.kind)) inflict();
      else this.#site.world.after(trigger.delayMs, inflict);
    });
  }

  #inflict(step: Step, cause: SiteMaster | undefined): void {
    if (this.#isCalm) return;
    const { no, kind, lastsMs } = step;
    this.#site.note(`step ${String(no)}: ${kind}, ${lastsMs.toFixed(0)} ms`);
    const undo = assertDefined(this.#effects.get(kind), `a part runs ${kind}`)(step, cause);
    if (undo === undefined) return;
    this.#undos.add(undo);
    this.#site.world.after(lastsMs, () => {
      if (this.#undos.delete(undo)) undo();
    });
  }

  async #calm(): Promise<void> {
    const site = this.#site;
    site.world.after(0, () => {
      site.note("the faults end");
      this.#isCalm = true;
      site.triggers.clear();
      for (const undo of this.#undos) undo();
      this.#undos.clear();
      for (const { onCalm } of this.#parts) onCalm?.();
      for (const master of site.masters) if (master.exit === undefined) master.start();
    });
    await site.pass(1);
    const recovery = this.#recovery;
    await recovery.untilWritten("one side accepts writes");
    for (const { finish } of this.#parts) await finish?.(recovery);
    await recovery.restartAll();
  }
}
