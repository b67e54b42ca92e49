/**
 * Losses of masters for good: their machines stay off, or their disks are erased. No loss goes
 * beyond what a cluster survives.
 */
import { planeWithTimeouts } from "../../support/cluster/with-timeouts.js";
import type { SimMaster } from "../master.js";
import type { RaftChecker } from "../raft-checker.js";
import type { Reference } from "../reference.js";
import type { Coverage } from "../violation.js";
import type { World } from "../world.js";

const lostAfterSetting = "cluster.masters.replace_lost_after";

const proposeEveryMs = 500;
/** Time after which each leader knows that a member has gone. */
const noticedMs = 3000;

interface LossesDeps {
  readonly world: World;
  readonly coverage: Coverage;
  readonly masters: readonly SimMaster[];
  readonly raft: RaftChecker;
  readonly reference: Reference;
  readonly leader: () => number | undefined;
}

export class Losses {
  readonly #deps: LossesDeps;
  readonly #lost = new Set<SimMaster>();
  readonly #erased = new Set<SimMaster>();
  #lastErasedMs = 0;

  constructor(deps: LossesDeps) {
    this.#deps = deps;
  }

  /** Sets the absence after which masters are replaced, as soon as there is a cluster. */
  configure(lostAfterMs: number): void {
    const { world, masters, leader, reference } = this.#deps;
    if (reference.state.settings[lostAfterSetting] !== undefined) return;
    world.after(proposeEveryMs, () => {
      this.configure(lostAfterMs);
    });
    const { loop, member } = masters[leader() ?? 0] ?? {};
    if (loop === undefined || member === undefined) return;
    const changes = { [lostAfterSetting]: `${String(lostAfterMs / 1000)}s` };
    loop.run(() => {
      planeWithTimeouts(member.controlPlane, loop.clock)
        .propose({ kind: "cluster.settings", changes }, { budgetMs: 2000, origin: "operator" })
        .catch(() => undefined);
    });
  }

  /** The master stays down until {@link restore}, if most voters remain. */
  lose(master: SimMaster): void {
    const isGone = (one: SimMaster): boolean => one === master || this.#lost.has(one);
    if (master.isUnused || this.#lost.has(master) || !this.#hasMajority(isGone)) return;
    this.#lost.add(master);
    if (master.isUp) this.#deps.coverage.count("fault: lose");
    master.lose();
  }

  /** Returns false if the cluster would not survive the loss of this disk. */
  erase(master: SimMaster): boolean {
    const { coverage, world } = this.#deps;
    if (!this.#canErase(master)) return false;
    const isSpare = !this.#votingIds.includes(this.#idOf(master) ?? 0);
    const isKnownToBeLost = isSpare && this.#lost.has(master);
    if (!isKnownToBeLost) {
      // A leader that has not noticed the last loss could give that member a vote.
      if (world.nowMs - this.#lastErasedMs < noticedMs) return false;
      this.#lastErasedMs = world.nowMs;
    }
    coverage.count("fault: wipe");
    this.#lost.delete(master);
    this.#erased.add(master);
    master.erase();
    const founders = this.#deps.masters.slice(0, 3);
    if (founders.every((one) => this.#erased.has(one))) coverage.count("all founders erased");
    return true;
  }

  /** All masters can start again. */
  restore(): void {
    for (const master of this.#deps.masters) master.restore();
    this.#lost.clear();
  }

  get #votingIds(): readonly number[] {
    const { voters, votersOutgoing } = this.#deps.reference.membershipNow;
    return [...voters, ...votersOutgoing];
  }

  #idOf({ place }: SimMaster): number | undefined {
    return this.#deps.raft.memberIdOf(place);
  }

  #hasMajority(isGone: (master: SimMaster) => boolean): boolean {
    const { reference, masters } = this.#deps;
    const { voters, votersOutgoing } = reference.membershipNow;
    const left = masters.filter((one) => !isGone(one)).map((one) => this.#idOf(one) ?? 0);
    return [voters, votersOutgoing].every(
      (half) =>
        half.length === 0 || 2 * half.filter((id) => left.includes(id)).length > half.length,
    );
  }

  /**
   * At most one voter has an erased disk, because automatic changes can leave three voters. All
   * other voters know of the last change, so that none restarts under earlier voters.
   */
  #canErase(master: SimMaster): boolean {
    const { raft, reference } = this.#deps;
    const { membershipNow, membershipLogIndex, mayChangeMembers } = reference;
    const isSet = reference.state.settings[lostAfterSetting] !== undefined;
    const id = this.#idOf(master);
    if (master.isUnused || !isSet || (id === undefined && !this.#erased.has(master))) return false;
    const isJoint = membershipNow.votersOutgoing.length > 0;
    if (mayChangeMembers && !isJoint) return false;
    const voting = new Set(this.#votingIds);
    if (id === undefined || !voting.has(id)) return true;
    const others = [...voting].filter((one) => one !== id);
    return others.every(
      (one) => !raft.isErased(one) && (raft.diskOf(one)?.commit ?? 0) >= membershipLogIndex,
    );
  }
}
