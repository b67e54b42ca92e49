/**
 * Wraps the APIs for the cluster state (`ControlPlane`) and the membership (`MemberAdmin`), so that
 * tests can pass a timeout, `budgetMs` (undefined for none), instead of an absolute deadline.
 */
import type { Clock } from "../../../src/common/base/clock.js";
import type {
  AdministerOptions,
  MemberAdmin,
  MemberOperation,
  MemberOutcome,
  MembersView,
} from "../../../src/master/cluster/member.js";
import type {
  CallOptions,
  Consistency,
  ControlPlane,
  Proposed,
  ProposeOptions,
  ReadView,
} from "../../../src/master/cluster/control-plane.js";
import type { Command } from "../../../src/master/state/commands.js";

export type WithTimeout<T extends CallOptions> = Omit<T, "deadlineMs"> & {
  readonly budgetMs: number | undefined;
};

export interface PlaneWithTimeouts extends Omit<
  ControlPlane,
  "propose" | "read" | "confirmLeadership"
> {
  propose(command: Command, options: WithTimeout<ProposeOptions>): Promise<Proposed>;
  read(consistency: Consistency, options: WithTimeout<CallOptions>): Promise<ReadView>;
  confirmLeadership(epoch: number, options: WithTimeout<CallOptions>): Promise<boolean>;
}

export interface AdminWithTimeouts extends Pick<MemberAdmin, "known"> {
  members(options: WithTimeout<CallOptions>): Promise<MembersView>;
  administer(
    operation: MemberOperation,
    options: WithTimeout<AdministerOptions>,
  ): Promise<MemberOutcome>;
}

function withDeadline<T extends { readonly budgetMs: number | undefined }>(
  { budgetMs, ...rest }: T,
  clock: Pick<Clock, "monotonicMs">,
): Omit<T, "budgetMs"> & { readonly deadlineMs: number | undefined } {
  const deadlineMs = budgetMs === undefined ? undefined : clock.monotonicMs() + budgetMs;
  return { ...rest, deadlineMs };
}

export function planeWithTimeouts(
  plane: ControlPlane,
  clock: Pick<Clock, "monotonicMs">,
): PlaneWithTimeouts {
  const completeCommands = plane.completeCommands?.bind(plane);
  return {
    propose: (command, options) => plane.propose(command, withDeadline(options, clock)),
    read: (consistency, options) => plane.read(consistency, withDeadline(options, clock)),
    confirmLeadership: (epoch, options) =>
      plane.confirmLeadership(epoch, withDeadline(options, clock)),
    local: () => plane.local(),
    watch: (fromVersion, sink) => plane.watch(fromVersion, sink),
    nowMs: () => plane.nowMs(),
    ...(completeCommands !== undefined && { completeCommands }),
    leader: () => plane.leader(),
    onLeaderChange: (listener) => plane.onLeaderChange(listener),
  };
}

export function adminWithTimeouts(
  admin: MemberAdmin,
  clock: Pick<Clock, "monotonicMs">,
): AdminWithTimeouts {
  return {
    members: (options) => admin.members(withDeadline(options, clock)),
    administer: (operation, options) => admin.administer(operation, withDeadline(options, clock)),
    known: () => admin.known(),
  };
}
