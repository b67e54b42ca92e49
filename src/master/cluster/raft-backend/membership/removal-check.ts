/**
 * Decides when a removed member can stop. It must keep voting while voters that do not know of its
 * removal could need its vote (see `canStop`).
 *
 * A member that was removed while it was down has an outdated list of voters, and never receives a
 * newer one. These voters may be gone too, so it also checks the list of each peer that rejects it.
 */
import type { PeerProbeResponse, Transport } from "../../../peers/types.js";
import type { MemberId } from "../../../raft/types.js";
import { memberProbeTimeoutMs } from "../../limits.js";
import { type Directory, recordOf } from "../../machine/member-directory.js";
import { canStop, isVoteUnneeded } from "./membership-rules.js";

export interface RemovalCheckDeps {
  readonly selfId: () => MemberId;
  /** Returns undefined while this member does not run Raft. */
  readonly directory: () => Directory | undefined;
  readonly transport: () => Pick<Transport, "probe" | "onFound" | "connectedAt">;
  /** Aborted when the member closes. */
  readonly signal: AbortSignal;
  /** May be called more than once. */
  readonly stop: () => void;
}

export class RemovalCheck {
  readonly #deps: RemovalCheckDeps;
  /** Members that have rejected this one because it was removed. */
  readonly #refusers = new Set<MemberId>();
  readonly #probing = new Set<MemberId>();

  constructor(deps: RemovalCheckDeps) {
    this.#deps = deps;
  }

  /** Forgets the rejections of a previous identity. */
  reset(): void {
    this.#refusers.clear();
  }

  /**
   * Call it for each rejection with the code `removed`, and the address that it came from. The next
   * rejection repeats a failed probe.
   */
  async onRejected(from: MemberId, fromAddress: string): Promise<void> {
    const { selfId, transport, stop, signal } = this.#deps;
    this.#refusers.add(from);
    const directory = this.#deps.directory();
    if (directory === undefined || canStop({ directory, selfId: selfId() }, this.#refusers)) {
      stop();
      return;
    }
    const response = await this.#probe(from, fromAddress);
    if (signal.aborted || response?.memberId !== from || !response.removed.includes(selfId()))
      return;
    const voters = response.members.filter(({ suffrage }) => suffrage === "voter");
    const voterIds = voters.map(({ memberId }) => memberId);
    if (isVoteUnneeded(voterIds, this.#refusers)) {
      stop();
      return;
    }
    // Connects to the voters that have joined or moved since, so that they can reject it too.
    for (const { memberId, nodeId, address } of voters) {
      const isReached =
        this.#refusers.has(memberId) || transport().connectedAt(memberId) !== undefined;
      if (isReached || recordOf(directory, memberId)?.address === address) continue;
      transport().onFound({ memberId, nodeId, address });
    }
  }

  async #probe(memberId: MemberId, address: string): Promise<PeerProbeResponse | undefined> {
    if (this.#deps.signal.aborted || this.#probing.has(memberId)) return undefined;
    this.#probing.add(memberId);
    const probing = this.#deps.transport().probe(address, memberProbeTimeoutMs);
    const response = await probing.catch(() => undefined);
    this.#probing.delete(memberId);
    return response;
  }
}
