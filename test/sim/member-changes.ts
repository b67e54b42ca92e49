/**
 * An operator who adds, replaces, promotes and removes members, and transfers the leadership,
 * during the faults. The results of these operations are not checked, only the invariants of the
 * cluster.
 */
import { MasterError } from "../../src/common/base/errors.js";
import type { MemberOperation } from "../../src/master/cluster/member.js";
import type { SimMaster } from "./master.js";
import type { Fault } from "./plan.js";
import type { Reference } from "./reference.js";
import type { Coverage } from "./violation.js";
import type { World } from "./world.js";

const budgetMs = 10_000;
/** Time between the start of a new process and its addition. */
const startMs = 600;

export interface MemberChangesDeps {
  readonly world: World;
  readonly masters: readonly SimMaster[];
  readonly reference: Pick<Reference, "membershipNow">;
  readonly coverage: Coverage;
}

export class MemberChanges {
  readonly #deps: MemberChangesDeps;
  /** Place of the master that serves each open operation. */
  readonly #open = new Map<number, number>();
  #operations = 0;

  constructor(deps: MemberChangesDeps) {
    this.#deps = deps;
  }

  get openCount(): number {
    return this.#open.size;
  }

  /** Forgets the operations of a process that has ended. */
  onEnded(place: number): void {
    for (const [no, at] of this.#open) if (at === place) this.#open.delete(no);
  }

  /** Adds a new process, as a permanent learner or as a voter. */
  add(fault: Fault): void {
    const newcomer = this.#newcomer();
    if (newcomer === undefined) return;
    const suffrage = fault.amount < 0.2 ? "learner" : "voter";
    this.#afterStart(newcomer, () => {
      this.#ask(fault, { kind: "add", peerAddress: newcomer.peerAddress, suffrage });
    });
  }

  /** Replaces a member with a new process. */
  replace(fault: Fault, memberId: number = this.#someMember(fault)): void {
    const newcomer = this.#newcomer();
    if (newcomer === undefined) return;
    this.#afterStart(newcomer, () => {
      this.#ask(fault, { kind: "replace", memberId, peerAddress: newcomer.peerAddress });
    });
  }

  remove(fault: Fault): void {
    this.#ask(fault, { kind: "remove", memberId: this.#someMember(fault) });
  }

  promote(fault: Fault): void {
    const { learners } = this.#deps.reference.membershipNow;
    const memberId = learners[0];
    if (memberId !== undefined) this.#ask(fault, { kind: "promote", memberId });
  }

  transfer(fault: Fault): void {
    this.#ask(fault, {
      kind: "transfer",
      memberId: fault.amount < 0.5 ? 0 : this.#someMember(fault),
    });
  }

  #newcomer(): SimMaster | undefined {
    return this.#deps.masters.find((master) => master.isUnused);
  }

  #afterStart(newcomer: SimMaster, ask: () => void): void {
    newcomer.startAfresh();
    this.#deps.world.after(startMs, ask);
  }

  #someMember({ amount }: Fault): number {
    const { voters, learners } = this.#deps.reference.membershipNow;
    const all = [...voters, ...learners];
    return all[Math.floor(amount * 4096) % Math.max(1, all.length)] ?? 0;
  }

  #ask(fault: Fault, operation: MemberOperation): void {
    const { masters, coverage } = this.#deps;
    const place = Math.max(0, fault.who) % masters.length;
    const master = masters[place];
    const member = master?.member;
    if (master?.loop === undefined || member === undefined) return;
    this.#operations += 1;
    const no = this.#operations;
    this.#open.set(no, place);
    coverage.count(`member operation: ${operation.kind}`);
    const { clock } = master.loop;
    master.loop.run(() => {
      const deadlineMs = clock.monotonicMs() + budgetMs;
      member.admin.administer(operation, { deadlineMs }).then(
        () => {
          this.#open.delete(no);
          coverage.count(`member operation done: ${operation.kind}`);
        },
        (thrown: unknown) => {
          this.#open.delete(no);
          coverage.count(`member operation failed: ${MasterError.from(thrown).code}`);
        },
      );
    });
  }
}
