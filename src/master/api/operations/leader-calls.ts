/**
 * Runs API calls on the leader: locally while this member leads, otherwise by forwarding them.
 * During an election, a call waits for the next leader until its deadline.
 */
import type { ClusterView } from "../../placement/view/cluster-view.js";
import type { UpcomingMoves } from "../../placement/explain/explain.js";
import type { LeaderStats } from "../../placement/view/leader-stats.js";
import {
  type ErrorCode,
  hasErrorCode,
  MasterError,
  rejectionError,
} from "../../../common/base/errors.js";
import { Cancellation } from "../../../common/base/cancel-signal.js";
import { clusterMovedRejection } from "../../state/outcome.js";
import {
  type HandlerRequest,
  methodFacts,
  type MethodWith,
} from "../../../common/net/protocol/methods.js";
import type { ServerDeps } from "../deps.js";
import { leaderCallsMax, leaderRetryMs } from "../limits.js";
import type { Reader } from "../read-policy.js";
import { type CallContext, withLimits } from "../call-context.js";
import { leaderReplaced, unlessReplaced } from "../leader-change.js";
import {
  cancelledError,
  LeadershipEndedError,
  notLeaderError,
  stoppingError,
} from "../call-errors.js";

/**
 * The leader's placement data: lookup tables over the cluster state (`view`), the reports of data
 * nodes, and the next planned moves. A handler must read them again after each `await`.
 */
export interface LeaderContext {
  readonly view: ClusterView;
  readonly leaderStats: LeaderStats;
  readonly moves: UpcomingMoves;
}

export interface AtLeader {
  readonly context: CallContext;
  readonly leader: LeaderContext;
}

/** The unary methods, which a member can forward to the leader. */
export type LeaderMethod = MethodWith<{ runsOn: "member" | "leader" }>;

export interface ForwardedCall<Request, Response> {
  readonly method: LeaderMethod;
  readonly request: Request;
  readonly context: CallContext;
  readonly decode?: (bytes: Buffer) => Response;
}

export interface LeaderCall<Request, Response> extends ForwardedCall<Request, Response> {
  readonly serve: (leader: LeaderContext) => Promise<Response>;
}

/** Transport for calls to the leader, which the simulation tests replace with their own. */
export interface LeaderLink {
  /** Waits until the deadline of the call at most. Rejects with a MasterError. */
  ask<Request, Response>(
    address: string,
    question: ForwardedCall<Request, Response>,
  ): Promise<Response>;
  close(): void;
}

export interface HeartbeatForwarder {
  forward(request: HandlerRequest<"NodeHeartbeat">, address: string): void;
}

interface LeaderCallsDeps extends Pick<ServerDeps, "controlPlane" | "leaderQueries" | "clock"> {
  readonly reader: Reader;
}

const transientCodes: readonly ErrorCode[] = ["not_leader", "no_leader", "stopping", "leader_lost"];
/** Errors after which the call has certainly changed nothing. */
const unchangedCodes: readonly ErrorCode[] = ["not_leader", "no_leader", "stopping"];

export class LeaderCalls {
  readonly #deps: LeaderCallsDeps;
  readonly #link: LeaderLink;
  #pendingCount = 0;
  #closed = false;

  constructor(deps: LeaderCallsDeps, link: LeaderLink) {
    this.#deps = deps;
    this.#link = link;
  }

  /** @throws MasterError from the leader, or `no_leader` if there was none until the deadline. */
  async run<Request, Response>(call: LeaderCall<Request, Response>): Promise<Response> {
    const { context } = call;
    for (let isRetry = false; ; isRetry = true) {
      if (this.#closed) throw stoppingError("stopping");
      const leader = this.#deps.controlPlane.leader();
      if (leader.movedTo !== undefined) throw rejectionError(clusterMovedRejection(leader.movedTo));
      if (leader.isSelf) {
        const leaderContext = await this.leader(context);
        try {
          if (leaderContext !== undefined) return await call.serve(leaderContext);
        } catch (thrown) {
          if (!(thrown instanceof LeadershipEndedError)) throw thrown;
        }
      } else if (context.forwardedFor !== undefined) {
        // A call is forwarded at most once, because two members can each assume that the other one
        // leads.
        throw notLeaderError();
      } else if (leader.grpcAddress !== "") {
        const response = await this.#forward(leader.grpcAddress, call, isRetry);
        if (response === leaderReplaced) continue;
        if (response !== undefined) return response;
      }
      await this.#waitBeforeRetry(context);
    }
  }

  /**
   * Runs `handle` on this member, which fails with `falling_behind` if the member's disk is full
   * or other masters keep the shared log in Kubernetes busy. The call is then forwarded to the
   * leader, because older clients cannot switch to another member. The leader's response is
   * returned as encoded bytes.
   */
  async hereOrAtLeader<Request, Response>(
    call: Pick<LeaderCall<Request, Response>, "method" | "request" | "context">,
    handle: () => Promise<Response>,
  ): Promise<Response | Buffer> {
    try {
      return await handle();
    } catch (thrown) {
      // `falling_behind` means that nothing was proposed yet, so forwarding is safe.
      if (!hasErrorCode(thrown, "falling_behind")) throw thrown;
    }
    return this.run<Request, Response | Buffer>({
      ...call,
      serve: handle,
      decode: (bytes) => bytes,
    });
  }

  /**
   * Returns the placement data after a linearizable read (which can throw), or undefined if this
   * member does not lead or has no such data yet.
   */
  async leader(context: CallContext): Promise<LeaderContext | undefined> {
    const { leaderQueries, controlPlane, reader } = this.#deps;
    await reader.read("linearizable", context);
    const view = leaderQueries.view();
    const leaderStats = leaderQueries.leaderStats();
    const moves = leaderQueries.moves();
    if (view === undefined || leaderStats === undefined || moves === undefined) return undefined;
    return controlPlane.leader().isSelf ? { view, leaderStats, moves } : undefined;
  }

  close(): void {
    this.#closed = true;
    this.#link.close();
  }

  /**
   * Sends the call to the leader, and returns undefined if `run` should try again. If a retry of a
   * repeatable call times out, the result is also undefined, and `run` then finds no time left and
   * throws `no_leader`. That error fits better than `deadline`, because earlier attempts without a
   * leader have used up the time.
   */
  async #forward<Request, Response>(
    address: string,
    call: LeaderCall<Request, Response>,
    isRetry: boolean,
  ): Promise<Response | typeof leaderReplaced | undefined> {
    if (this.#pendingCount >= leaderCallsMax) {
      const text = `${String(leaderCallsMax)} calls on this member are already waiting for the leader: use another member`;
      throw new MasterError("overloaded", text);
    }
    const { changeFacts = {} } = call.context;
    this.#pendingCount += 1;
    try {
      const response = await this.#ask(address, call);
      if (response === leaderReplaced) return response;
      // The leader has audited the call, and `isElsewhere` keeps this member from auditing it too.
      changeFacts.isElsewhere = true;
      return response;
    } catch (thrown) {
      const error = MasterError.from(thrown);
      const isTransient = transientCodes.includes(error.code);
      const mayRepeat = unchangedCodes.includes(error.code) || isRepeatable(call.method);
      const isLate = isRetry && error.code === "deadline";
      if (mayRepeat && (isLate || isTransient)) return undefined;
      // Any error except a timeout or a transient one counts as a rejection that the leader has
      // already audited.
      if (error.code !== "deadline" && !isTransient) changeFacts.isElsewhere = true;
      throw error;
    } finally {
      this.#pendingCount -= 1;
    }
  }

  /** Cancels a call that is safe to repeat as soon as another master leads. */
  async #ask<Request, Response>(
    address: string,
    call: LeaderCall<Request, Response>,
  ): Promise<Response | typeof leaderReplaced> {
    const { context } = call;
    if (!isRepeatable(call.method) || context.signal.aborted) return this.#link.ask(address, call);
    const signal = new Cancellation();
    const cancel = (): void => {
      signal.abort();
    };
    context.signal.addEventListener("abort", cancel, { once: true });
    try {
      const asked = this.#link.ask(address, { ...call, context: withLimits(context, { signal }) });
      return await unlessReplaced(this.#deps.controlPlane, address, asked);
    } finally {
      context.signal.removeEventListener("abort", cancel);
      cancel();
    }
  }

  async #waitBeforeRetry(context: CallContext): Promise<void> {
    if (context.signal.aborted) throw cancelledError();
    if (context.deadlineMs - this.#deps.clock.monotonicMs() <= leaderRetryMs) {
      throw new MasterError("no_leader", "no leader responded before the deadline: try again");
    }
    await new Promise<void>((resolve) => {
      const done = (): void => {
        timer.cancel();
        subscription.close();
        resolve();
      };
      const timer = this.#deps.clock.after(leaderRetryMs, done);
      const subscription = this.#deps.controlPlane.onLeaderChange(done);
    });
  }
}

function isRepeatable(method: LeaderMethod): boolean {
  const { retry } = methodFacts[method];
  return retry === "always" || retry === "by-master";
}
