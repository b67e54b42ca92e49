/** Describes the changes of data nodes and indices as events for the journal. */
import { counted } from "../../../common/base/counted.js";
import { shortened } from "../../../common/base/text.js";
import type { Change, StateDelta } from "../../state/changes.js";
import { isRemoved } from "../../state/nodes/absence.js";
import type {
  ClusterState,
  IndexRecord,
  NodeIntent,
  NodeRecord,
} from "../../../common/model/model.js";
import { addressOf } from "../../state/nodes/node-attributes.js";
import type { JournalEvent } from "../event-journal.js";
import { flatSettingsOf } from "../operations/flat-settings.js";
import { type TakenStep, takenStep } from "./policy-steps.js";

/** A long old value must leave space for the new one in the text of an event. */
const valueLengthMax = 150;

type ChangeOf<Kind> = Extract<Change, { readonly kind: Kind }>;

/** The result depends only on the arguments, so all masters describe a log entry alike. */
export function* eventsOfDelta(
  delta: StateDelta,
  atMs: number,
): Generator<JournalEvent, undefined> {
  const { before, after, changes } = delta;
  const step = takenStep(delta);
  if (after.featureVersion > before.featureVersion) {
    const text = `activated feature version ${String(after.featureVersion)}`;
    yield { atMs, kind: "master", subject: "", text };
  }
  for (const change of changes) {
    if (change.kind === "index") {
      const text = step ? stepText(change, step, before) : indexChangeText(change, before);
      if (text !== "") yield { atMs, kind: "index", subject: change.name, text };
    } else if (change.kind === "lifecyclePolicy") {
      yield { atMs, kind: "index", subject: "", text: policyChangeText(change) };
    } else if (change.kind === "node" || change.kind === "absence" || change.kind === "intent") {
      const [subject, text] = nodeChange(change, after);
      if (text !== "") yield { atMs, kind: "node", subject, text };
    }
  }
  return undefined;
}

/** The text is empty if the change is of no interest to operators. */
function nodeChange(
  change: ChangeOf<"node" | "absence" | "intent">,
  state: ClusterState,
): readonly [nodeId: string, text: string] {
  switch (change.kind) {
    case "node":
      return [change.nodeId, isRemoved(state, change.nodeId) ? "" : registrationText(change)];
    case "absence": {
      const isRemoval = change.after?.cause === "removed" && change.before?.cause !== "removed";
      return [change.nodeId, isRemoval ? "was removed by an operator" : ""];
    }
    case "intent":
      return [(change.after ?? change.before)?.nodeId ?? "", intentChangeText(change)];
  }
}

function registrationText({ before, after }: ChangeOf<"node">): string {
  if (after === undefined) return before?.nodeType === "data" ? "stopped" : "left";
  if (before === undefined) return `joined at ${addressOf(after)}`;
  if (after.processUuid !== before.processUuid) return `restarted at ${addressOf(after)}`;
  if (after.incarnation !== before.incarnation) return `registered again at ${addressOf(after)}`;
  return after.status === before.status ? "" : statusText(after);
}

export function statusText({ status, statusReason }: NodeRecord): string {
  return statusReason === "" ? `became ${status}` : `became ${status}: ${statusReason}`;
}

const intentWords: Readonly<Record<NodeIntent["kind"], string>> = {
  drain: "being drained",
  exclude: "excluded from new copies",
  restart: "expected to restart",
  replace: "being replaced",
};

function intentChangeText({ before, after }: ChangeOf<"intent">): string {
  if (after !== undefined) return after.sinceMs === before?.sinceMs ? "" : intentText(after);
  return before === undefined ? "" : `is no longer ${intentWords[before.kind]}`;
}

export function intentText({ kind, owner, reason }: NodeIntent): string {
  const request = owner === "" ? "" : `, at the request of ${owner}`;
  return `is ${intentWords[kind]}${request}${reason === "" ? "" : `: ${reason}`}`;
}

function policyChangeText({ name, before, after }: ChangeOf<"lifecyclePolicy">): string {
  if (after === undefined) return `deleted lifecycle policy ${name}`;
  return `${before === undefined ? "created" : "changed"} lifecycle policy ${name}`;
}

function stepText(change: ChangeOf<"index">, step: TakenStep, earlier: ClusterState): string {
  if (change.name === step.indexName && change.after !== undefined) {
    return `followed policy ${step.policy}: ${step.text}`;
  }
  const text = indexChangeText(change, earlier);
  return text === "" ? "" : `${text} by policy ${step.policy}`;
}

/** Describes an operator's change of the policy of an index. */
function lifecycleChanges({ lifecycle: old }: IndexRecord, { lifecycle }: IndexRecord): string[] {
  if (lifecycle === undefined) return old === undefined ? [] : [`left policy ${old.policy}`];
  const position = `policy ${lifecycle.policy} in state ${lifecycle.state}`;
  if (old?.policy !== lifecycle.policy || old.state !== lifecycle.state)
    return [`began ${position}`];
  return old.paused && !lifecycle.paused ? [`resumed ${position}`] : [];
}

function indexChangeText({ before, after }: ChangeOf<"index">, earlier: ClusterState): string {
  if (after === undefined) return "was deleted";
  if (before?.uuid !== after.uuid)
    return earlier.tombstones.has(after.uuid) ? "was restored" : newIndexText(after);
  return [
    ...(before.state === after.state ? [] : [after.state === "open" ? "was opened" : "was closed"]),
    ...(before.settings === after.settings ? [] : settingChanges(before, after)),
    ...(before.mappings === after.mappings ? [] : ["changed its mapping"]),
    ...(before.aliases === after.aliases ? [] : ["changed its aliases"]),
    ...lifecycleChanges(before, after),
  ].join("; ");
}

function newIndexText(index: IndexRecord): string {
  const origin = index.restoredFrom;
  if (origin !== undefined) {
    return `${creationText(index)}, from snapshot ${origin.repository}:${origin.snapshotName}`;
  }
  const copy = index.shards[0]?.copies[0];
  const isAdopted = copy?.state === "UNASSIGNED" && copy.reason === "index_adopted";
  return isAdopted ? `${creationText(index)}, from adopted files` : creationText(index);
}

export function creationText({ shards }: IndexRecord): string {
  return `was created with ${counted(shards.length, "shard")}`;
}

/** Includes the rules for tiers, which have no name in OpenSearch. */
export function settingsOf(index: IndexRecord): Map<string, string> {
  const rules = Object.entries(index.settings.tiering.tierRules);
  return new Map([
    ...Object.entries(flatSettingsOf(index)),
    ...rules.map(([name, tier]) => [`tier rule ${name}`, tier] as const),
  ]);
}

function settingChanges(before: IndexRecord, after: IndexRecord): string[] {
  const old = settingsOf(before);
  const now = settingsOf(after);
  return [...new Set([...old.keys(), ...now.keys()])]
    .filter((key) => old.get(key) !== now.get(key))
    .sort()
    .map((key) => `changed ${key} ${valueChangeText(old.get(key), now.get(key))}`);
}

/** Null and undefined both mean that the setting is not set. */
export function valueChangeText(from?: string | null, to?: string | null): string {
  const textOf = (value?: string | null): string =>
    shortened(value ?? "its default", valueLengthMax);
  return `from ${textOf(from)} to ${textOf(to)}`;
}
