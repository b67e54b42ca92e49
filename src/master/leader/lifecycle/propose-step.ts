/** Builds and proposes the log entry for a step of a lifecycle policy. */
import { assert, assertDefined } from "../../../common/base/assert.js";
import { MasterError, rejectionError } from "../../../common/base/errors.js";
import type { Steps } from "../../../common/base/steps.js";
import { pause } from "../../../common/host/pause.js";
import { applySteps, type Command } from "../../state/commands.js";
import type { DueStep } from "../../state/lifecycle/next-step.js";
import { needsWholeMapping, withMappingSource } from "../../state/mappings/mapping-source.js";
import type { IndexRecord } from "../../../common/model/model.js";
import { heldIn } from "../../state/nodes/shards-by-node.js";
import type { CommandResult } from "../../state/outcome.js";
import { policyOf } from "../../state/policies/position.js";
import type { Step } from "../../state/policies/step.js";
import type { Session } from "../session.js";
import { limits } from "./limits.js";

type DueRollover = Extract<DueStep, { readonly kind: "rollover" }>;

/** A step of the log, except that a rollover does not have its next index yet. */
export type PlannedStep = Step | DueRollover;

export type StepOutcome =
  | { readonly kind: "applied" | "unknown" }
  | { readonly kind: "rejected"; readonly message: string };

/**
 * Tries the step on the local state first, so that a lasting rejection writes no entries. The step
 * must have been decided on the present state of the session.
 */
export async function proposeStep(
  session: Session,
  index: IndexRecord,
  step: PlannedStep,
): Promise<StepOutcome> {
  const { admit } = session;
  const propose = (command: Command): Promise<CommandResult | undefined> =>
    proposeShortened(session, command);
  try {
    requireNewestRecord(session, index);
    const command = await runInSlices(session, checkedCommand(session, index, step));
    const result = await (admit === undefined ? propose(command) : admit(command, propose));
    if (result === undefined) return { kind: "unknown" };
    return result.ok ? { kind: "applied" } : { kind: "rejected", message: result.message };
  } catch (thrown) {
    if (!(thrown instanceof MasterError)) throw thrown;
    return { kind: "rejected", message: thrown.message };
  }
}

/** Applies `change` to the `index.create` inside a rollover step, or else to the command itself. */
export function mapCreation(command: Command, change: (command: Command) => Command): Command {
  if (command.kind !== "lifecycle.step" || command.step.kind !== "rollover") return change(command);
  const create = change(command.step.create);
  if (create === command.step.create) return command;
  assert(create.kind === "index.create", "the change keeps the kind of the command");
  return { ...command, step: { kind: "rollover", create } };
}

async function proposeShortened(
  { view, proposer }: Session,
  command: Command,
): Promise<CommandResult | undefined> {
  const short = mapCreation(command, (create) => withMappingSource(view.state, create));
  const result = await proposer.propose(short);
  return result !== undefined && needsWholeMapping(result) ? proposer.propose(command) : result;
}

/** After a restore of the masters, a step would make a node's newer record look outdated. */
function requireNewestRecord({ trackers }: Session, { uuid }: IndexRecord): void {
  for (const { nodeId, unreadRecords } of trackers.values()) {
    if (!unreadRecords.has(uuid)) continue;
    const text = `the leader must first read the record of the index on data node [${nodeId}]`;
    throw new MasterError("wrong_state", text, { nodeId });
  }
}

/** The names under which the rollover API records the same conditions. */
const recordedNames: Readonly<Record<string, string>> = {
  min_index_age: "max_age",
  min_doc_count: "max_docs",
  min_size: "max_size",
  min_primary_shard_size: "max_primary_shard_size",
};

/** @throws MasterError if the cluster would reject the command. */
function* checkedCommand(session: Session, index: IndexRecord, step: PlannedStep): Steps<Command> {
  const { view, controlPlane, epoch } = session;
  const { state } = view;
  const command: Command = {
    kind: "lifecycle.step",
    epoch,
    name: index.name,
    expectedUuid: index.uuid,
    expectedVersion: index.version,
    policyVersion: assertDefined(policyOf(state, index), "a policy in use exists").version,
    step: "alias" in step ? yield* rolloverStep(session, index, step) : step,
  };
  const nowMs = Math.round(controlPlane.nowMs());
  const context = { nowMs, epoch, uuid: "-".repeat(22), home: state.home };
  const { result } = yield* applySteps(state, command, context, heldIn(state));
  if (!result.ok) throw rejectionError(result);
  return command;
}

function* rolloverStep(
  { view, controlPlane, nextIndex }: Session,
  index: IndexRecord,
  { alias, met }: DueRollover,
): Steps<Step> {
  const metConditions = Object.fromEntries(
    met.map(({ kind, text }) => [recordedNames[kind] ?? kind, text]),
  );
  const request = { alias, index, metConditions };
  return { kind: "rollover", create: yield* nextIndex(view.state, request, controlPlane.nowMs()) };
}

/** The next index of a rollover can have a large mapping. */
async function runInSlices<Result>({ clock }: Session, steps: Steps<Result>): Promise<Result> {
  for (;;) {
    const untilMs = clock.monotonicMs() + limits.sliceMs;
    do {
      const step = steps.next();
      if (step.done === true) return step.value;
    } while (clock.monotonicMs() < untilMs);
    await pause(clock, 0);
  }
}
