/** Commands that initialize, upgrade and move the cluster, and record its backups. */
import { afterMoveEvent, lostVersionsCount, type MoveEvent } from "../backend-move.js";
import {
  boolean,
  natural,
  oneOf,
  optional,
  string,
  union,
  withText,
  type Codec,
} from "../../../common/model/codec.js";
import type { Draft } from "../draft.js";
import { limits } from "../../../common/model/limits.js";
import { backendOf, backendField, type Backend } from "../../../common/model/model.js";
import { done, isRejection, rejected, rejection, type CommandResult } from "../outcome.js";
import { integerProblem, wordProblem } from "../validation.js";
import { featureVersionProblem, introducedBy, isEnabled } from "../versions.js";
import type { CommandTable } from "./definition.js";
import { unfinishedSnapshots } from "../snapshots/outdated-jobs.js";
import { withHeldDeletions } from "../settings/held-deletions.js";

/** Sets the cluster's name and UUID, and is proposed by the first leader. */
export interface ClusterInit {
  readonly kind: "cluster.init";
  readonly clusterUuid: string;
  readonly clusterName: string;
  /** Newest feature version (versions.ts) that all initial members know. Omitted if it is 1. */
  readonly featureVersion?: number;
}

/**
 * Raises the feature version, which selects the commands and rules that the cluster may use. The
 * command is proposed only if every member knows the new version.
 */
export interface ClusterUpgrade {
  readonly kind: "cluster.upgrade";
  readonly featureVersion: number;
}

/**
 * Sets the backend of the cluster: Raft or the Kubernetes API. Masters on the other
 * backend then reject all changes. Releases up to 0.5 move a cluster with this command. This
 * release proposes it only to cancel such a move.
 */
export interface ClusterMove {
  readonly kind: "cluster.move";
  readonly to: Backend;
}

/** Starts, continues or ends a move to the other backend (backend-move.ts). */
export interface ClusterMoveStep {
  readonly kind: "cluster.moveStep";
  readonly event: MoveEvent;
}

export interface ClusterBackedUp {
  readonly kind: "cluster.backedUp";
  /** Version of the state in the backup. */
  readonly version: number;
}

/** An unsupported feature version fails to decode, which stops the member. */
const featureVersion: Codec<number> = withText({
  encode: (version) => natural.encode(version),
  decode: (json) => {
    const version = natural.decode(json) ?? 0;
    return featureVersionProblem(version) === undefined ? version : undefined;
  },
});

const moveEvent = union<MoveEvent, "step">("step", {
  request: { step: oneOf("request") },
  cancel: { step: oneOf("cancel"), acceptsDataLoss: optional(boolean) },
  close: { step: oneOf("close"), id: natural },
  reopen: { step: oneOf("reopen"), id: natural },
  expire: { step: oneOf("expire"), id: natural },
  finish: { step: oneOf("finish"), id: natural },
  dismiss: { step: oneOf("dismiss"), id: natural },
  refuse: { step: oneOf("refuse"), id: natural, reason: string },
});

const noClusterToMove = rejection("wrong_state", "there is no cluster to move yet");

export const clusterCommands: CommandTable<
  ClusterInit | ClusterUpgrade | ClusterMove | ClusterMoveStep | ClusterBackedUp
> = {
  "cluster.init": {
    codec: {
      clusterUuid: string,
      clusterName: string,
      featureVersion: optional(featureVersion),
    },
    validate: ({ clusterUuid, clusterName }) =>
      wordProblem("cluster uuid", clusterUuid, limits.uuidLengthMax) ??
      wordProblem("cluster name", clusterName, limits.clusterNameLengthMax),
    apply: initialize,
  },
  "cluster.upgrade": {
    codec: { featureVersion },
    validate: (command) => {
      const problem = featureVersionProblem(command.featureVersion);
      return problem === undefined ? undefined : rejection("invalid_argument", problem);
    },
    apply: (draft, command) => {
      const isNewer = command.featureVersion > draft.before.featureVersion;
      if (isNewer) draft.setCluster({ featureVersion: command.featureVersion });
      return done();
    },
  },
  "cluster.move": {
    codec: { to: oneOf("raft", "kubernetes") },
    apply: (draft, { to }) => {
      if (draft.before.clusterUuid === "") return rejected(noClusterToMove);
      if (backendOf(draft.before) !== to) draft.setCluster(backendField(to));
      return done();
    },
    since: introducedBy("move", "moving the cluster"),
  },
  "cluster.moveStep": {
    codec: { event: moveEvent },
    apply: applyMoveStep,
    since: introducedBy("moveRecord", "moving the cluster"),
  },
  "cluster.backedUp": {
    codec: { version: natural },
    validate: ({ version }) =>
      integerProblem("version", version, { min: 1, max: Number.MAX_SAFE_INTEGER }),
    apply: recordBackup,
    since: introducedBy("backups", "recording a backup"),
  },
};

function initialize(draft: Draft, command: ClusterInit): CommandResult {
  const current = draft.before.clusterUuid;
  if (current === command.clusterUuid) return done();
  if (current !== "") {
    const text = `the cluster is already initialized with uuid ${current}`;
    return rejected(rejection("wrong_state", text, { clusterUuid: current }));
  }
  const { clusterUuid, clusterName, featureVersion = draft.before.featureVersion } = command;
  const { home } = draft.context;
  draft.setCluster({ clusterUuid, clusterName, featureVersion, home });
  return done();
}

function applyMoveStep(draft: Draft, { event }: ClusterMoveStep): CommandResult {
  const { before, context } = draft;
  if (before.clusterUuid === "") return rejected(noClusterToMove);
  const { version } = before;
  const after = afterMoveEvent(before, event, {
    side: backendOf(context),
    nowMs: context.nowMs,
    version,
  });
  if (isRejection(after)) return rejected(after);
  if (after !== before) draft.setCluster(after);
  const losesData = event.step === "reopen" && before.backendMove?.acceptsDataLoss === true;
  if (losesData && isEnabled(before, "skippedVersions"))
    draft.skipVersions(lostVersionsCount({ version, nowMs: context.nowMs }));
  if (losesData && isEnabled(before, "heldDeletions"))
    draft.setSettings(withHeldDeletions(before.settings, context.nowMs), before.settingsHistory);
  for (const { id } of losesData ? unfinishedSnapshots(before) : [])
    draft.setSnapshotJob(id, undefined);
  return done();
}

function recordBackup(draft: Draft, { version }: ClusterBackedUp): CommandResult {
  const { before, context } = draft;
  if (version > before.version) {
    const text =
      `the backup is not from this cluster: it has state version ${String(version)}, but the ` +
      `cluster is only at version ${String(before.version)}`;
    return rejected(rejection("invalid_argument", text, { version }));
  }
  if (before.backups.some((backup) => backup.version === version)) return done();
  const backups = [...before.backups, { version, atMs: context.nowMs }];
  draft.setBackups(backups.slice(-limits.backupsCountMax));
  return done();
}
