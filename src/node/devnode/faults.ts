/**
 * Faults that tests inject into a data node with FaultService. Every other gRPC call first passes
 * {@link FaultGate.pass}, which can delay or reject it. Recoveries and requests (the calls
 * CreateShard and DeleteShard of a master) pass named steps at which the process can crash.
 */
import { status } from "@grpc/grpc-js";

import type { Clock } from "../../common/base/clock.js";
import { pause } from "../../common/host/pause.js";
import type { SetFaultsRequest__Output } from "../../common/generated/quidditch/devnode/SetFaultsRequest.js";
import { CallError, invalid } from "../library/call-error.js";

export type CrashStep = (typeof crashSteps)[number];

export const crashSteps = [
  "now",
  /** A CreateShard request was accepted, but nothing was created yet. */
  "create-ordered",
  /** The copy is durable. The master has not received the response yet. */
  "create-done",
  /** The copy has all documents, but its record on disk is not updated yet. */
  "recovery-filled",
  /** The record on disk shows a complete recovery. The masters have no report yet. */
  "recovery-recorded",
  /** The masters accepted the report, but the record is not STARTED yet. */
  "recovery-reported",
  /** A DeleteShard request was accepted, but nothing was deleted yet. */
  "delete-ordered",
] as const;

/**
 * See quidditch.devnode.SetFaultsRequest. If a field is undefined, the node uses its startup option
 * or its measured value.
 */
export interface Faults {
  readonly delayMs: number;
  readonly failCreate: boolean;
  readonly hang: boolean;
  readonly refuse: boolean;
  readonly failCreatesCount: number;
  readonly failText: string;
  readonly failRecoveryPercent: number | undefined;
  /** Copies that the node hides in its statistics, as "index" or "index:shard". */
  readonly deniedShards: readonly string[];
  readonly crashAt: CrashStep | undefined;
  readonly cpuPercent: number | undefined;
  readonly searchPerSec: number | undefined;
  readonly indexingPerSec: number | undefined;
  readonly ballastBytes: number | undefined;
  readonly recoveryMs: number | undefined;
  readonly recoveryBytesPerSec: number | undefined;
  /** Simulated size of each copy in addition to its documents, by index name. */
  readonly indexBytes: Readonly<Record<string, number>>;
}

export const noFaults: Faults = {
  delayMs: 0,
  failCreate: false,
  hang: false,
  refuse: false,
  failCreatesCount: 0,
  failText: "",
  failRecoveryPercent: undefined,
  deniedShards: [],
  crashAt: undefined,
  cpuPercent: undefined,
  searchPerSec: undefined,
  indexingPerSec: undefined,
  ballastBytes: undefined,
  recoveryMs: undefined,
  recoveryBytesPerSec: undefined,
  indexBytes: {},
};

export class FaultGate {
  readonly #clock: Clock;
  readonly #crash: () => Promise<never>;
  #faults: Faults = noFaults;
  #failedCreates = 0;

  /** `crash` ends the process, or only this node. Its promise must never be fulfilled. */
  constructor(clock: Clock, crash: () => Promise<never>) {
    this.#clock = clock;
    this.#crash = crash;
  }

  get faults(): Faults {
    return this.#faults;
  }

  set(faults: Faults): void {
    this.#faults = faults;
    this.#failedCreates = 0;
    if (faults.crashAt === "now") this.#crash().catch(() => undefined);
  }

  async pass(): Promise<void> {
    const { delayMs, hang, refuse } = this.#faults;
    if (hang) await new Promise<never>(() => undefined);
    if (refuse) throw new CallError(status.UNAVAILABLE, "injected fault: every call is rejected");
    if (delayMs > 0) await pause(this.#clock, delayMs);
  }

  passCreate(): void {
    const { failCreate, failCreatesCount, failText } = this.#faults;
    const hasFailuresLeft = this.#failedCreates < failCreatesCount;
    if (!failCreate && !hasFailuresLeft) return;
    this.#failedCreates += 1;
    throw new CallError(
      status.INTERNAL,
      failText === "" ? "injected fault: CreateShard fails" : failText,
    );
  }

  async passStep(step: Exclude<CrashStep, "now">): Promise<void> {
    if (this.#faults.crashAt === step) await this.#crash();
  }

  omits(copy: { readonly indexName: string; readonly shard: number }): boolean {
    const { deniedShards } = this.#faults;
    if (deniedShards.length === 0) return false;
    const { indexName, shard } = copy;
    return deniedShards.some((name) => name === indexName || name === `${indexName}:${shard}`);
  }
}

/** @throws CallError `INVALID_ARGUMENT` if `crash_at` is unknown. */
export function faultsOf(request: SetFaultsRequest__Output): Faults {
  return {
    delayMs: Math.max(0, request.delay_ms),
    failCreate: request.fail_create,
    hang: request.hang,
    refuse: request.refuse,
    failCreatesCount: request.fail_creates,
    failText: request.fail_text,
    failRecoveryPercent: request.fail_recovery_percent,
    deniedShards: request.denied_shards,
    crashAt: request.crash_at === "" ? undefined : crashStepIn(request.crash_at),
    cpuPercent: request.cpu_percent,
    searchPerSec: request.search_per_sec,
    indexingPerSec: request.indexing_per_sec,
    ballastBytes: request.ballast_bytes,
    recoveryMs: request.recovery_ms,
    recoveryBytesPerSec: request.recovery_bytes_per_sec,
    indexBytes: request.index_bytes,
  };
}

function crashStepIn(text: string): CrashStep {
  const step = crashSteps.find((one) => one === text);
  if (step !== undefined) return step;
  const expected = `must be one of ${crashSteps.join(", ")}`;
  throw invalid(`crash_at '${text}': ${expected}`);
}
