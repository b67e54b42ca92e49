/** The interface that each command of the state machine implements. commands.ts lists them all. */
import type { Steps } from "../../../common/base/steps.js";
import type { Fields } from "../../../common/model/codec.js";
import type { Draft } from "../draft.js";
import type { ClusterState } from "../../../common/model/model.js";
import type { Versioned } from "../versions.js";
import type { CommandResult, Rejection } from "../outcome.js";

interface AnyCommand {
  readonly kind: string;
}

export interface CommandDefinition<C extends AnyCommand> {
  /** Codec of each field except `kind`. Log entries contain the fields in this order. */
  readonly codec: Fields<Omit<C, "kind">>;
  /**
   * Checks the command without the state. It runs before the command is proposed, and again when
   * the command is applied. The result must be the same on all members with this feature version
   * (versions.ts).
   */
  readonly validate?: (command: C, featureVersion: number) => Rejection | undefined;
  /**
   * Writes the command's changes to `draft`, from which the next state is built. All members must
   * make exactly the same changes, whatever release they run. A command that can take long
   * returns steps, between which a member does other work.
   */
  readonly apply: (draft: Draft, command: C) => CommandResult | Steps<CommandResult>;
  /**
   * Rejects a command that is newer than the cluster's feature version, because some members may
   * not know it. Omitted if all releases know the command. Most commands use `introducedBy` from
   * versions.ts.
   */
  readonly since?: (state: Versioned, command: C) => Rejection | undefined;
  /** Rejects the command while a block of the cluster forbids it (protections.ts). */
  readonly block?: (state: ClusterState, command: C) => Rejection | undefined;
}

export type CommandTable<C extends AnyCommand> = {
  readonly [Kind in C["kind"]]: CommandDefinition<Extract<C, { readonly kind: Kind }>>;
};
