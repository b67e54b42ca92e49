/** The commands of one request. All of them are checked before the first one is proposed. */
import { MasterError, rejectionError } from "../../../../common/base/errors.js";
import { type Command, dryRun } from "../../../state/commands.js";
import type { ClusterState } from "../../../../common/model/model.js";
import { restoreBatchCount, warningsCountMax } from "./limits.js";
import type { SnapshotCall } from "./snapshot-call.js";

export class CommandDraft {
  readonly before: ClusterState;
  readonly #call: SnapshotCall;
  /** The commands of a batch do not depend on each other. */
  readonly #batches: Command[][] = [];
  readonly #warnings = new Set<string>();
  #commandsCount = 0;
  #state: ClusterState;

  constructor(call: SnapshotCall) {
    this.#call = call;
    this.before = call.state;
    this.#state = call.state;
  }

  /** The result of the commands so far. */
  get state(): ClusterState {
    return this.#state;
  }

  get warnings(): string[] {
    const shown = [...this.#warnings].slice(0, warningsCountMax);
    const omittedCount = this.#warnings.size - shown.length;
    return omittedCount === 0 ? shown : [...shown, `and ${String(omittedCount)} more`];
  }

  warn(texts: readonly string[]): void {
    for (const text of texts) this.#warnings.add(text);
  }

  /** @throws MasterError if the cluster would reject the command. */
  add(command: Command): void {
    const uuid = String(this.#commandsCount).padStart(22, "-");
    const context = { nowMs: Math.floor(this.#call.deps.clock.wallMs()), uuid, epoch: 0 };
    const { state, result } = dryRun(this.#state, command, context);
    if (!result.ok) throw rejectionError(result);
    this.#state = state;
    this.#commandsCount += 1;
    const last = this.#batches.at(-1) ?? [];
    const isIndependent = command.kind === "index.restore" && last[0]?.kind === command.kind;
    if (isIndependent && last.length < restoreBatchCount) last.push(command);
    else this.#batches.push([command]);
  }

  /** Proposes the commands, and returns the UUIDs of the restored indices by name. */
  async commit(): Promise<ReadonlyMap<string, string>> {
    const uuids = new Map<string, string>();
    let appliedCount = 0;
    const write = async (command: Command): Promise<void> => {
      const { indexUuid } = await this.#call.write(command);
      if (command.kind === "index.restore") uuids.set(command.name, indexUuid);
      appliedCount += 1;
    };
    for (const batch of this.#batches) {
      const results = await Promise.allSettled(batch.map(write));
      const failure = results.find((result) => result.status === "rejected");
      if (failure !== undefined) throw this.#errorAfter(appliedCount, failure.reason);
    }
    return uuids;
  }

  /** Most errors promise that nothing has changed, and some make clients repeat the call. */
  #errorAfter(appliedCount: number, thrown: unknown): unknown {
    if (appliedCount === 0 || !(thrown instanceof MasterError)) return thrown;
    const text =
      `the request has stopped after ${String(appliedCount)} of its ` +
      `${String(this.#commandsCount)} changes; check the result, and request the rest again: ` +
      thrown.message;
    return new MasterError("leader_lost", text, thrown.details);
  }
}
