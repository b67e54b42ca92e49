/**
 * Implements {@link MemberAdmin} (list, add or remove members, and so on) on every member: forwards
 * operations to the leader (leader-admin.ts), and retries them if the leader changes. A request
 * describes the intended result, so after a lost response the list of members shows whether it was
 * executed.
 */
import type { Clock } from "../../../../common/base/clock.js";
import { MasterError, type ErrorCode } from "../../../../common/base/errors.js";
import { noMember, type MemberId } from "../../../raft/types.js";
import type { AdministerResult, MemberRequest, Transport } from "../../../peers/types.js";
import type {
  AdministerOptions,
  MemberAdmin,
  MemberOperation,
  MemberOutcome,
  MembersView,
} from "../../member.js";
import type { CallOptions } from "../../control-plane.js";
import { Deadline } from "../../machine/deadline.js";
import type { LeaderAdmin } from "./leader-admin.js";
import { administerBudgetMs, administerRetryMs } from "../../limits.js";
import { stoppingText } from "../replica/raft-control-plane.js";
import type { Replica } from "../replica/replica.js";
import { isGoalReached, subjectOf, type StateBefore } from "./change-results.js";
import { rejection, transientCodes } from "../replica/proposals.js";

/** Parts that exist once the member has a cluster. */
export interface AdminParts {
  readonly replica: Replica;
  readonly leaderAdmin: LeaderAdmin;
  readonly transport: Transport;
  readonly clusterUuid: string;
}

type Accepted = Extract<AdministerResult, { accepted: true }>;

export class RaftMemberAdmin implements MemberAdmin {
  readonly #clock: Clock;
  readonly #parts: () => AdminParts | undefined;
  readonly #noClusterReason: () => string | undefined;
  readonly #deadlines = new Set<Deadline>();
  #stopped = false;

  constructor(
    clock: Clock,
    parts: () => AdminParts | undefined,
    noClusterReason: () => string | undefined,
  ) {
    this.#clock = clock;
    this.#parts = parts;
    this.#noClusterReason = noClusterReason;
  }

  async members(options: CallOptions): Promise<MembersView> {
    return (await this.#request({ kind: "list" }, options)).after;
  }

  known(): MembersView | undefined {
    const parts = this.#parts();
    if (parts === undefined) return undefined;
    return { ...parts.leaderAdmin.describe(), seenBy: parts.replica.identity.nodeId };
  }

  async administer(operation: MemberOperation, options: AdministerOptions): Promise<MemberOutcome> {
    const { origin = "unknown" } = options;
    const { memberId, after } = await this.#request({ ...operation, origin }, options);
    return { memberId, after };
  }

  stop(): void {
    this.#stopped = true;
    for (const deadline of this.#deadlines) deadline.expire();
  }

  async #request(request: MemberRequest, options: CallOptions): Promise<Accepted> {
    const deadlineMs = options.deadlineMs ?? this.#clock.monotonicMs() + administerBudgetMs;
    const deadline = new Deadline({ ...options, deadlineMs }, this.#clock);
    this.#deadlines.add(deadline);
    if (this.#stopped) deadline.expire();
    try {
      return await this.#retryUntilDone(request, deadline, deadlineMs);
    } finally {
      this.#deadlines.delete(deadline);
      deadline.close();
    }
  }

  async #retryUntilDone(
    request: MemberRequest,
    deadline: Deadline,
    deadlineMs: number,
  ): Promise<Accepted> {
    /** Leader that received the first attempt with an unknown outcome, or {@link noMember}. */
    let firstLeader: MemberId = noMember;
    let lastError = "";
    const before = new Set(this.known()?.members.map(({ memberId }) => memberId));
    const findEarlierResult = async (): Promise<Accepted | undefined> =>
      firstLeader === noMember
        ? undefined
        : this.#findResult({ request, firstLeader, before }, deadline, deadlineMs);
    while (!deadline.isOver) {
      const earlierResult = await findEarlierResult();
      if (earlierResult !== undefined) return earlierResult;
      if (firstLeader === noMember) this.#throwIfWithoutCluster();
      const leader = this.#parts()?.replica.driver.softState.leader ?? noMember;
      const response = await this.#sendOnce(request, deadline, deadlineMs);
      const isUnknown = isOutcomeUnknown(response);
      if (isUnknown && firstLeader === noMember) firstLeader = leader;
      if (response === "expired") break;
      if (response.accepted) return response;
      if (!isUnknown && !transientCodes.has(response.code)) {
        // An earlier attempt may have taken effect since `findEarlierResult` last ran, and may be
        // the cause of this error.
        const done = await findEarlierResult();
        if (done !== undefined) return done;
        throw new MasterError(response.code as ErrorCode, response.message);
      }
      lastError = `: ${response.message}`;
      await deadline.pause(administerRetryMs);
    }
    throw this.#timeoutError(request.kind === "list" ? noMember : firstLeader, lastError);
  }

  /** Fails early, because a member without a cluster has no leader until an administrator acts. */
  #throwIfWithoutCluster(): void {
    const why = this.#parts() === undefined ? this.#noClusterReason() : undefined;
    if (why !== undefined) throw new MasterError("no_leader", why);
  }

  /** Reports an unknown outcome if a leader (`firstLeader`) may have executed the operation. */
  #timeoutError(firstLeader: MemberId, lastError: string): MasterError {
    if (firstLeader !== noMember) {
      return new MasterError("deadline", "the result is unknown: check the member list");
    }
    return this.#stopped
      ? new MasterError("stopping", this.#noClusterReason() ?? stoppingText)
      : new MasterError("no_leader", `no leader responded in time${lastError}`);
  }

  /** Returns the result of an operation whose response was lost, if it was executed. */
  async #findResult(
    lost: { readonly request: MemberRequest } & StateBefore,
    deadline: Deadline,
    deadlineMs: number,
  ): Promise<Accepted | undefined> {
    const listed = await this.#sendOnce({ kind: "list" }, deadline, deadlineMs);
    if (listed === "expired" || !listed.accepted) return undefined;
    const { after } = listed;
    if (!isGoalReached(lost.request, after, lost)) return undefined;
    return { accepted: true, memberId: subjectOf(lost.request, after, lost), after };
  }

  async #sendOnce(
    request: MemberRequest,
    deadline: Deadline,
    deadlineMs: number,
  ): Promise<AdministerResult | "expired"> {
    const parts = this.#parts();
    if (parts === undefined) return rejection("no_leader", "this member has no cluster yet");
    const { replica, leaderAdmin, transport, clusterUuid } = parts;
    const { leader, term } = replica.driver.softState;
    // Prefers the address of the open connection: the leader may have moved, and another member may
    // now use its recorded address.
    const address = transport.connectedAt(leader) ?? replica.roster.addressOf(leader);
    if (leader !== replica.identity.memberId && address === undefined) {
      return rejection("no_leader", "no leader is known");
    }
    const response = await deadline.wait<AdministerResult>((resolve) => {
      const call =
        address === undefined || leader === replica.identity.memberId
          ? leaderAdmin.execute(request, deadlineMs)
          : transport.administer(address, {
              clusterUuid,
              request,
              budgetMs: Math.max(1, deadlineMs - this.#clock.monotonicMs()),
            });
      const lost = (message: string): void => {
        resolve(rejection("leader_lost", message));
      };
      call.then(resolve, (thrown: unknown) => {
        lost(MasterError.from(thrown).message);
      });
      if (leader === replica.identity.memberId) return () => undefined;
      // Stops waiting when the leader changes, because a leader that hangs never responds.
      return replica.onProgress(() => {
        const now = replica.driver.softState;
        if (now.leader !== leader || now.term !== term) lost("the leader changed");
      });
    });
    return "accepted" in response ? response : "expired";
  }
}

function isOutcomeUnknown(response: AdministerResult | "expired"): boolean {
  return response === "expired" || (!response.accepted && response.code === "leader_lost");
}
