/**
 * The mode `kubernetes`. In the calm, some masters run alone, then all. One master is enough,
 * because this mode needs no quorum.
 */
import { noFaults } from "../../support/kubernetes/model-client.js";
import { ModelServer } from "../../support/kubernetes/model-server.js";
import { calmRequestNoMin } from "../calm-requests.js";
import { epochWallMs } from "../event-loop.js";
import type { Outcome } from "../mode.js";
import { drawPlan, without } from "../plan.js";
import { chance } from "../seeded.js";
import { placesOf, StormRun } from "../storm-run.js";
import { drawKubernetesConfig, type KubernetesSwarmConfig } from "./config.js";
import { ApiFaults, type ApiFault } from "./faults.js";
import { addressOf, KubernetesMaster } from "./master.js";
import { StoredLog } from "./stored-log.js";

/** Time between two reads at an isolated leader. */
const isolatedStepMs = 700;

/** Runs a seed, without the faults and requests that have one of the `dropped` numbers. */
export async function simulateKubernetes(
  seed: number,
  dropped: ReadonlySet<number>,
): Promise<Outcome> {
  const config = drawKubernetesConfig(seed);
  return new KubernetesSimulation(seed, config).run(without(drawPlan(seed, config), dropped));
}

class KubernetesSimulation extends StormRun<
  KubernetesSwarmConfig,
  KubernetesMaster,
  ApiFault["kind"]
> {
  protected readonly faults: ApiFaults;
  readonly #server = new ModelServer(() => epochWallMs + Math.floor(this.nowMs));
  readonly #log: StoredLog;
  /** Last checked position of each place. */
  readonly #compared = new Map<number, number>();
  /** Leader of each epoch. */
  readonly #leaders = new Map<number, number>();

  constructor(seed: number, config: KubernetesSwarmConfig) {
    const places = Array.from({ length: config.mastersCount }, (_, place) => place);
    super(seed, config, places.map(addressOf), { writeBudgetMs });
    const { world, findings, coverage, reference, masters, nodes, intents } = this;
    const { latencyMinMs, latencyMeanMs } = config;
    const server = this.#server;
    reference.found([]);
    this.#log = new StoredLog(config.ringSize, { findings, coverage, reference });
    server.onStored = (event) => {
      this.#log.onStored(event);
    };
    const deps = { ...this.masterDeps, config, server };
    masters.push(
      ...places.map((place) => new KubernetesMaster(place, this.drawClock(place), deps)),
    );
    this.faults = new ApiFaults({
      world,
      server,
      masters,
      nodes,
      intents,
      coverage,
      leader: () => this.leader(),
      calm: { ...noFaults, latencyMinMs, latencyMeanMs },
    });
  }

  protected begin(): void {
    this.world.after(0, () => {
      this.nodes.start();
    });
  }

  /** Each master must have the committed state, and each epoch at most one leader. */
  protected checkMaster({ place, member }: KubernetesMaster): void {
    const status = member?.status();
    if (member === undefined || status === undefined) return;
    const { epoch, isSelf } = member.controlPlane.leader();
    if (isSelf) {
      const known = this.#leaders.get(epoch);
      if (known === undefined) this.coverage.count("leader elected");
      this.#leaders.set(epoch, status.memberId);
      this.findings.expect((known ?? status.memberId) === status.memberId, "one leader", () => {
        return `two masters lead in epoch ${String(epoch)}`;
      });
    }
    const { position } = status;
    if (this.#compared.get(place) === position) return;
    this.#compared.set(place, position);
    const agreed = this.#log.hashAt(position);
    this.findings.expect(status.stateHash === agreed, "equal states", () => {
      return `m${String(place)} has another state at position ${String(position)}`;
    });
  }

  protected async calm(): Promise<void> {
    this.faults.heal();
    this.network.heal();
    this.#server.requestsToThrottleCount = 0;
    const some = this.masters.filter(() => chance(this.random, 0.5));
    const core = some.length === 0 ? this.masters.slice(0, 1) : some;
    for (const master of this.masters) {
      if (core.includes(master)) master.start();
      else master.crash();
    }
    this.nodes.reviveAll();
    await this.until("some masters find a leader", () => this.leader(core) !== undefined);
    await this.until("each of some masters serves", () => this.areServing(core));
    await this.until("some masters agree", () => this.#agree(core));
    const tidied = (): boolean => this.intents.areGone(this.leader(core));
    await this.until("no node has an intent", tidied);
    for (const master of this.masters) master.start();
    await this.until("all masters find a leader", () => this.leader() !== undefined);
    await this.#isolateLeader();
    this.calmRequests.startOver();
    this.clients.keepWatching(placesOf(this.masters));
    await this.until("every master serves", () => this.areServing(this.masters));
    await this.until("all masters agree", () => this.#agree(this.masters));
    await this.until("every watch has delivered the last version", () =>
      this.areWatchesDone(this.masters),
    );
  }

  #agree(masters: readonly KubernetesMaster[]): boolean {
    const { lastPosition } = this.#log;
    return masters.every(({ member }) => member?.status()?.position === lastPosition);
  }

  async #isolateLeader(): Promise<void> {
    const leader = this.masters[this.leader() ?? this.masters.length];
    const other = this.masters.find((one) => one !== leader);
    if (leader === undefined || other === undefined) return;
    leader.client?.cut();
    await this.readAtIsolated(leader.place, other.place, isolatedStepMs);
    leader.client?.heal();
  }

  protected describe(): string {
    const masters = this.masters.map(({ place, member }) => {
      const { epoch, nodeId } = member?.controlPlane.leader() ?? { epoch: 0, nodeId: "" };
      const at = String(member?.status()?.position ?? "nowhere");
      const why = member?.waitsBecause ?? "";
      return `m${String(place)} at ${at}, epoch ${String(epoch)} of ${nodeId} ${why}`;
    });
    return `${masters.join("; ")}; the log ends at ${String(this.#log.lastPosition)}`;
  }
}

/** Some writes of the storm time out early, and their errors must then be correct. */
function writeBudgetMs(requestNo: number): number {
  return requestNo >= calmRequestNoMin ? 8000 : 100 * 2 ** (requestNo % 7);
}
