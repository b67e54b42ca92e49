/** The view of a Raft member that a move needs. It also works while Raft is closed for changes. */
import type { CallOptions, ControlPlane } from "../../cluster/control-plane.js";
import { decodeEnvelope } from "../../cluster/machine/log-entry.js";
import { emptyMachineState } from "../../cluster/machine/machine-codec.js";
import type { MachineState } from "../../cluster/machine/machine.js";
import type { RaftMember } from "../../cluster/raft-backend/raft-member.js";

export interface Recording {
  /**
   * Raft entries that were applied since the last call, or undefined if a new epoch (term) has
   * started since the recording began.
   */
  take(): readonly Uint8Array[] | undefined;
  stop(): void;
}

export interface RaftSide {
  /**
   * Epoch (term) of this member once it leads and has applied its first entry, otherwise undefined.
   */
  epoch(): number | undefined;
  state(): MachineState;
  /** True if this member still leads in `epoch`. `state` then has all committed entries. */
  confirm(epoch: number, options: CallOptions): Promise<boolean>;
  record(): Recording;
  readonly propose: ControlPlane["propose"];
}

export function raftSideOf(member: RaftMember): RaftSide {
  const epochNow = (): number | undefined => {
    const leader = member.running?.replica.leader();
    return leader?.isSelf === true && member.waitsBecause === undefined ? leader.epoch : undefined;
  };
  return {
    epoch: epochNow,
    confirm: async (epoch, options) =>
      (await member.controlPlane.reads.confirm(options)) && epochNow() === epoch,
    state: () => member.running?.machine.state ?? emptyMachineState([]),
    record: () => record(member),
    propose: (command, options) => member.controlPlane.propose(command, options),
  };
}

/**
 * Records the applied commands and epoch entries. Membership entries have no meaning outside of
 * Raft.
 */
function record({ running }: RaftMember): Recording {
  let entries: Uint8Array[] = [];
  let wasLedByOther = false;
  const stop = running?.replica.onEntry(({ kind, data }) => {
    if (kind !== "normal" || data.length === 0) return;
    const envelope = decodeEnvelope(data);
    if (typeof envelope !== "string" && envelope.kind === "epoch") wasLedByOther = true;
    entries.push(data);
  });
  return {
    take: () => {
      const taken = entries;
      entries = [];
      return wasLedByOther ? undefined : taken;
    },
    stop: () => {
      stop?.();
    },
  };
}
