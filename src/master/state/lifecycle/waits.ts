/** Creates the waits of managed indices, with their messages and remedies. */
import { counted } from "../../../common/base/counted.js";
import { commandFor } from "../../../common/base/text.js";
import type { Condition } from "../../../common/model/lifecycle-policy.js";
import type { IndexRecord } from "../../../common/model/model.js";
import { clusterSettings, indexSettings } from "../../../common/model/settings-table.js";
import { metAtMs, type Subject } from "./conditions.js";
import type { Moves } from "./facts.js";
import { isSizeCondition } from "./support.js";
import { conditionsText } from "./texts.js";
import type { Wait, WaitCause } from "./wait.js";

function blocked(cause: WaitCause, message: string, remedy?: string): Wait {
  return { cause, message, isBlocked: true, remedy };
}

function command(words: string, name: string): string {
  return `\`${commandFor(`quidditch-admin ${words}`, name)}\``;
}

export const doneWait: Wait = {
  cause: "done",
  message: "the policy has no further steps",
  isBlocked: false,
};

export const disabledWait: Wait = {
  cause: "disabled",
  message: `all policies are stopped [${clusterSettings.lifecycleEnabled.key}=false]`,
  isBlocked: false,
  remedy: "to continue: `quidditch-admin lifecycle start`",
};

export const emptyWait: Wait = {
  cause: "empty",
  message: "waiting for the first document, because an empty index does not roll over",
  isBlocked: false,
  needsSizes: true,
};

const primariesRemedy = "restore the primaries of the index; `quidditch-admin status` shows how";

export const unknownSizeWait: Wait = {
  cause: "unknown_size",
  message: "the rollover is due, but a primary has not reported its number of documents",
  isBlocked: true,
  remedy: primariesRemedy,
  needsSizes: true,
};

export const lostPrimaryWait: Wait = blocked(
  "lost_primary",
  "the replicas stay, because a shard has lost its primary",
  primariesRemedy,
);

export const autoExpandWait: Wait = blocked(
  "auto_expand",
  "the action [replica_count] waits while the number of replicas follows the number of nodes",
  `remove the action, or the index setting [${indexSettings.autoExpandReplicas.key}]`,
);

export const neverRolledWait: Wait = blocked(
  "rollover_alias",
  "the condition [min_rollover_age] cannot be met, because the index has never rolled over",
  "give the index a policy with the condition [min_index_age]",
);

export function pausedWait({ name }: IndexRecord): Wait {
  return {
    cause: "paused",
    message: "the policy is paused, because the index was restored, undeleted or adopted",
    isBlocked: false,
    remedy: `to resume the policy: ${command("lifecycle retry", name)}`,
  };
}

export function conditionWait(subject: Subject, conditions: readonly Condition[]): Wait {
  const untilMs = Math.min(...conditions.map((condition) => metAtMs(subject, condition)));
  return {
    cause: "condition",
    message: `waiting for ${conditionsText(subject, conditions)}`,
    isBlocked: false,
    untilMs: untilMs === Infinity ? undefined : untilMs,
    needsSizes: conditions.some(isSizeCondition),
  };
}

export function lateDeletionWait({ name }: IndexRecord, untilMs: number): Wait {
  return {
    cause: "late_deletion",
    message: `the deletion is late, so it is delayed [${clusterSettings.lateDeleteDelay.key}]`,
    isBlocked: false,
    remedy: `to keep the index: ${command("lifecycle remove", name)}`,
    untilMs,
  };
}

export function heldDeletionWait(untilMs: number): Wait {
  return {
    cause: "held_deletion",
    message: "the deletion is held, because the masters may have lost a change of the policy",
    isBlocked: false,
    remedy: "if the policy is right: `quidditch-admin cluster confirm-deletions`",
    untilMs,
  };
}

function rolloverCommand({ stream }: IndexRecord, alias: string): string {
  return alias === stream?.name
    ? command("stream rollover", alias)
    : `\`POST /${alias}/_rollover\``;
}

export function missedRolloverWait(index: IndexRecord, alias: string): Wait {
  return blocked(
    "write_index",
    `this is the write index of [${alias}], but its policy no longer rolls it over`,
    `roll this index over: ${rolloverCommand(index, alias)}`,
  );
}

export function writeIndexWait(index: IndexRecord, action: string, alias: string): Wait {
  const byHand = rolloverCommand(index, alias);
  return blocked(
    "write_index",
    `the action [${action}] waits while this is the write index of [${alias}]`,
    `add an earlier action [rollover] to the policy, and roll this index over: ${byHand}`,
  );
}

export function rolloverAliasWait(alias: string | undefined): Wait {
  const { rolloverAlias, rolloverSkip } = indexSettings;
  const skip = `or skip the action with [${rolloverSkip.key}=true]`;
  if (alias === undefined) {
    const message = "the action [rollover] needs exactly one alias that writes to the index";
    return blocked("rollover_alias", message, `set [${rolloverAlias.key}], ${skip}`);
  }
  const message = `the rollover alias [${alias}] does not write to the index`;
  return blocked("rollover_alias", message, `add the alias with [is_write_index], ${skip}`);
}

export function movesWait({ misplacedCount, isMoving }: Moves): Wait {
  const message = `waiting for ${counted(misplacedCount, "copy", "copies")} to move`;
  if (isMoving) return { cause: "moves", message, isBlocked: false };
  const remedy = "add data nodes with free space that match the action [allocation], or change it";
  return blocked("moves", `${message}, but no move is running`, remedy);
}

export function firstReportWait(nodeId: string): Wait {
  const message = `the next step waits until data node [${nodeId}] has reported its shards`;
  return blocked("first_report", message, "check the log of that node, or stop the node");
}

export function unsupportedWait(reason: string): Wait {
  return blocked("unsupported", reason, "remove it from the policy, or use another policy");
}

/** The message of a rejection includes its remedy. */
export function rejectionWait(cause: "rejected" | "delete_block", message: string): Wait {
  return blocked(cause, `the next step is rejected: ${message}`);
}
