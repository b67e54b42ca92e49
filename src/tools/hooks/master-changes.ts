/** Carries out the steps of master-steps.ts: a move, other Raft members, and `upgrade finish`. */
import { assertDefined } from "../../common/base/assert.js";
import type { Clock } from "../../common/base/clock.js";
import { exitCode, FatalError, MasterError, refusedExit } from "../../common/base/errors.js";
import { pause } from "../../common/host/pause.js";
import { stateCopiedText } from "../../master/kubernetes/log/move-requests.js";
import type { MasterCalls } from "./master-calls.js";
import { claimOf, type Leader, type MastersPlan, type Seen } from "./master-facts.js";
import type { MasterObjects } from "./master-objects.js";
import { type MasterStep, nextMasterStep, nextUpgradeStep } from "./master-steps.js";

export interface ChangeDeps {
  readonly objects: Pick<MasterObjects, keyof MasterObjects>;
  readonly calls: Pick<MasterCalls, keyof MasterCalls>;
  readonly clock: Clock;
  readonly say: (line: string) => void;
}

type Action = Exclude<MasterStep, { readonly kind: "done" | "wait" | "reject" }>;

/** Short, because clients reach retired masters until their workload is deleted. */
const pollMs = 200;
const retryMs = 3_000;
/** For each kind of step. Elections and the DNS record of a new pod need less than a minute. */
const failuresCountMax = 20;
/** A rejection must last this long, because a new leader does not know its members at once. */
const rejectionMs = 3_000;
const unchangedMsMax = 15 * 60_000;

/**
 * Resolves when Helm can apply the revision of this plan. It can be repeated with any plan.
 *
 * @throws FatalError if the change is not safe, or makes no progress.
 */
export function changeMasters(plan: MastersPlan, deps: ChangeDeps): Promise<void> {
  const job = new MastersJob(plan, deps);
  return job.run((seen) => nextMasterStep({ ...seen, plan, startedWith: job.startedWith }));
}

/** @throws FatalError if the masters do not all run this release in time. */
export function finishUpgrade(plan: MastersPlan, release: string, deps: ChangeDeps): Promise<void> {
  return new MastersJob(plan, deps).run((seen) => nextUpgradeStep(seen, release));
}

class MastersJob {
  startedWith: boolean | undefined;
  readonly #plan: MastersPlan;
  readonly #deps: ChangeDeps;
  readonly #failures = new Map<string, number>();
  #hasGrantedRights = false;
  #hasStartedMasters = false;
  #line = "";
  #lineSinceMs = 0;

  constructor(plan: MastersPlan, deps: ChangeDeps) {
    this.#plan = plan;
    this.#deps = deps;
  }

  async run(next: (seen: Seen) => MasterStep): Promise<void> {
    const { objects, calls, clock } = this.#deps;
    for (;;) {
      let step: MasterStep | undefined;
      try {
        const found = await objects.read();
        const seen = { ...found, ...(await calls.read(found.pods)) };
        step = next(seen);
        if (step.kind === "done") return;
        if ("why" in step) this.#report(step.why);
        else await this.#perform(step, seen);
        if (step.kind === "finishUpgrade") return;
      } catch (thrown) {
        await this.#tolerate(thrown, step?.kind ?? "read");
      }
      const unchangedMs = clock.monotonicMs() - this.#lineSinceMs;
      if (step?.kind === "reject" && unchangedMs >= rejectionMs) {
        throw new FatalError(refusedExit, step.why);
      }
      if (this.#line !== "" && unchangedMs >= unchangedMsMax) {
        throw new FatalError(exitCode.temporary, `no progress, so this Job ends: ${this.#line}`);
      }
      await pause(clock, pollMs);
    }
  }

  async #tolerate(thrown: unknown, kind: string): Promise<void> {
    if (!(thrown instanceof FatalError || thrown instanceof MasterError)) throw thrown;
    const count = (this.#failures.get(kind) ?? 0) + 1;
    this.#failures.set(kind, count);
    if (count >= failuresCountMax) throw thrown;
    this.#deps.say(`trying again: ${thrown.message}`);
    await pause(this.#deps.clock, count === 1 ? 0 : retryMs);
  }

  #report(line: string): void {
    if (line === this.#line) return;
    this.#line = line;
    this.#lineSinceMs = this.#deps.clock.monotonicMs();
    this.#deps.say(line);
  }

  async #perform(step: Action, seen: Seen): Promise<void> {
    const { objects, calls } = this.#deps;
    const leader = (): Leader => assertDefined(seen.leader, "this step needs a leader");
    // The observed leader can be outdated, and the other mode can be about to take over.
    if (step.kind === "deleteWorkload") await calls.cancelMove(leader().address);
    if ("release" in step) await this.#release(step.release, seen.volumes, leader());
    if (step.kind === "move") return this.#move(leader());
    this.#report(textOf(step));
    switch (step.kind) {
      case "start":
        await objects.grantRights();
        return objects.start({ firstNewNumber: this.#plan.raftCount });
      case "startRaft":
        await objects.startRaft(step.set, step.takesOver);
        this.startedWith = step.takesOver;
        return undefined;
      case "markChange":
        return objects.markChange(step.firstNewNumber);
      case "endChange":
        return objects.endChange();
      case "deleteWorkload":
        return objects.deleteWorkload(step.mode);
      case "deleteVolume":
        return objects.deleteVolume(step.pod);
      case "cancelMove":
        return calls.cancelMove(step.address);
      case "addMember":
        return calls.addMember(leader().address, `${step.pod}.${this.#plan.name}-raft:9300`);
      case "removeMember":
        return calls.removeMember(leader().address, step.member.member_id);
      case "finishUpgrade":
        return calls.finishUpgrade(leader().address);
    }
  }

  async #release(pods: readonly string[], volumes: Seen["volumes"], leader: Leader): Promise<void> {
    for (const { pod, releasedBy } of volumes) {
      if (!pods.includes(pod) || releasedBy === leader.clusterUuid) continue;
      await this.#deps.objects.releaseVolume(pod, leader.clusterUuid);
    }
  }

  async #move({ address }: Leader): Promise<void> {
    const { objects, calls } = this.#deps;
    if (!this.#hasGrantedRights) await objects.grantRights();
    this.#hasGrantedRights = true;
    const text = await calls.move(address, this.#plan.mode);
    if (text !== "") this.#report(text === stateCopiedText ? startingText : text);
    // Masters in Kubernetes mode that start before the copy exists could found an empty cluster.
    if (text !== stateCopiedText || this.#hasStartedMasters) return;
    await objects.start({});
    this.#hasStartedMasters = true;
  }
}

const startingText = "the state is copied; starting the masters in Kubernetes mode";

function textOf(step: Exclude<Action, { readonly kind: "move" }>): string {
  switch (step.kind) {
    case "start":
      return "starting the masters of this revision, because the running ones have no leader";
    case "startRaft":
      return step.takesOver ? "starting the first Raft master" : "starting the new Raft masters";
    case "markChange":
      return "changing the members";
    case "endChange":
      return "the members are complete";
    case "deleteWorkload":
      return `deleting the unused ${step.mode === "raft" ? "StatefulSet" : "Deployment"}`;
    case "deleteVolume":
      return `deleting ${claimOf(step.pod)}, the volume of a removed master`;
    case "cancelMove":
      return "cancelling the move to Kubernetes mode";
    case "addMember":
      return `adding the member ${step.pod}`;
    case "removeMember":
      return `removing the member ${step.member.node_id}`;
    case "finishUpgrade":
      return "finishing the upgrade";
  }
}
