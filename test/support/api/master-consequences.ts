/** Computes what `quidditch-admin status` would report about masters, without an API server. */
import { masterFindings } from "../../../src/master/api/findings/master-findings.js";
import { initialState } from "../../../src/common/model/model.js";

interface Master {
  readonly nodeId: string;
  readonly isVoter: boolean;
  readonly isResponding: boolean;
  /** True for a standby learner, which can replace a lost voter. */
  readonly spare?: boolean | undefined;
  /** True for a learner that becomes a voter once it has caught up. */
  readonly promotes: boolean;
}

/** Returns the texts that describe the impact of each finding (problem). Assumes a leader. */
export function consequencesOf(masters: readonly Master[]): string[] {
  // All inputs except `masters` describe a cluster without problems.
  const findings = masterFindings({
    state: initialState(),
    nowMs: 0,
    missing: [],
    advice: new Map(),
    dataNodes: new Map(),
    leaderId: "leader",
    leaderLostMs: undefined,
    backend: "raft",
    movedTo: undefined,
    waitsBecause: undefined,
    canFinishUpgrade: false,
    dangling: { indexNames: [], indicesCount: 0, unusedCount: 0, unusedExample: undefined },
    masters: masters.map(({ nodeId, isVoter, isResponding, spare = false, promotes }) => ({
      nodeId,
      isVoter,
      isResponding,
      isSpare: spare && !promotes,
      silence: "", // Reason why the API of the master does not respond.
      hasSilentApi: false,
      isPlaceholder: false,
      lagEntriesCount: 0,
      disk: "ok",
      own: [], // Findings that the master reports about itself.
    })),
  });
  return findings.flatMap(({ consequences }) => consequences);
}
