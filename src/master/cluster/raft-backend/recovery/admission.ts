/**
 * Lets a new member request to be added to an existing cluster, without an operator. Spares
 * (standby learners) use this, and so do members that replace their previous identity (healing.ts).
 */
import { pause } from "../../../../common/host/pause.js";
import type { Clock } from "../../../../common/base/clock.js";
import { MasterError } from "../../../../common/base/errors.js";
import type { Logger } from "../../../../common/base/log.js";
import { sortedStrings } from "../../../../common/base/sorted.js";
import type { MemberId } from "../../../raft/types.js";
import type { MemberRequest, PeerProbeResponse, Transport } from "../../../peers/types.js";
import { healingProbeIntervalMs, rejoinBudgetMs } from "../../limits.js";
import { probeAll, type ProbedAddress } from "./probe-peers.js";

export interface Applicant {
  readonly memberId: MemberId;
  readonly clusterUuid: string;
  readonly addresses: readonly string[];
}

export interface AdmissionDeps {
  readonly transport: Pick<Transport, "probe" | "administer">;
  readonly clock: Clock;
  readonly log: Logger;
  /** Aborted when the process stops, or when the member has joined. */
  readonly signal: AbortSignal;
}

/**
 * Until the signal is aborted, finds the leader and sends it the request, unless the leader lists
 * this member already. A rejection is logged once and retried, because its cause may be temporary.
 */
export async function requestAdmission(
  { memberId: selfId, clusterUuid, addresses }: Applicant,
  deps: AdmissionDeps,
  buildRequest: (leader: PeerProbeResponse, probed: readonly ProbedAddress[]) => MemberRequest,
): Promise<void> {
  const knownAddresses = new Set(addresses);
  let lastRejection = "";
  while (!deps.signal.aborted) {
    const probed = await probeAll(sortedStrings(knownAddresses), deps);
    const ofCluster = probed.filter(
      ({ response }) => response?.bootstrapRecord?.clusterUuid === clusterUuid,
    );
    for (const { response } of ofCluster) {
      for (const { address } of response?.members ?? []) knownAddresses.add(address);
    }
    const leader = ofCluster.find(({ response }) => (response?.leaderEpoch ?? 0) > 0);
    const isListed = leader?.response?.members.some(({ memberId }) => memberId === selfId);
    if (leader?.response !== undefined && isListed !== true) {
      const request = buildRequest(leader.response, probed);
      const call = { clusterUuid, request, budgetMs: rejoinBudgetMs };
      const rejection = await deps.transport.administer(leader.address, call).then(
        (result) => (result.accepted ? "" : result.message),
        (thrown: unknown) => MasterError.from(thrown).message,
      );
      if (rejection !== "" && rejection !== lastRejection) {
        const fields = { event: "rejoin-refused", leader: leader.address, reason: rejection };
        deps.log.warn(fields, "the leader does not accept this member yet");
      }
      lastRejection = rejection;
    }
    await pause(deps.clock, healingProbeIntervalMs);
  }
}

export async function requestSpareAdmission(
  self: Applicant & { readonly nodeId: string; readonly peerAddress: string },
  deps: AdmissionDeps,
): Promise<void> {
  const { nodeId, peerAddress } = self;
  const origin = `${nodeId} itself (cluster.join: spare)`;
  await requestAdmission(self, deps, () => ({
    kind: "add",
    peerAddress,
    suffrage: "learner",
    spare: true,
    origin,
  }));
}
