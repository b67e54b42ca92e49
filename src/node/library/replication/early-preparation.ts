/** Lets the engine prepare the documents of a request, while earlier batches are being stored. */
import { within } from "../../../common/host/pause.js";
import type { IndexIdentity, Prepare, Prepared, PreparedSources } from "../engine.js";
import { baseActionOf } from "./external-versions.js";
import { busyMsMax, sourceBytesMax } from "./limits.js";
import type { WireOperation } from "./messages.js";
import type { ReplicationDeps } from "./replication-deps.js";

/** By the position of the operation. */
export type EarlyResults = readonly (Prepared | undefined)[];

export class EarlyPreparation {
  /** False until the first attempt has ended. */
  isReady: boolean;
  readonly #deps: Pick<ReplicationDeps, "engine" | "clock">;
  readonly #operations: readonly WireOperation[];
  readonly #first: Promise<PreparedSources | undefined> | undefined;

  constructor(
    deps: Pick<ReplicationDeps, "engine" | "clock">,
    index: IndexIdentity,
    operations: readonly WireOperation[],
  ) {
    this.#deps = deps;
    this.#operations = operations;
    this.#first = this.#start(index)?.finally(() => (this.isReady = true));
    this.isReady = this.#first === undefined;
  }

  /** Never rejects. Undefined if there is nothing to wait for. */
  get ended(): Promise<unknown> | undefined {
    return this.isReady ? undefined : this.#first;
  }

  /** Never rejects. */
  async resultsFor(index: IndexIdentity, { rules }: Prepare): Promise<EarlyResults> {
    let prepared = await this.#first;
    if (prepared !== undefined && prepared.rules !== rules) prepared = await this.#start(index);
    if (prepared === undefined || prepared.rules !== rules) return [];
    const { results } = prepared;
    let at = 0;
    return this.#operations.map((operation) => (isWhole(operation) ? results[at++] : undefined));
  }

  #start(index: IndexIdentity): Promise<PreparedSources | undefined> | undefined {
    const { engine, clock } = this.#deps;
    if (engine.prepareAll === undefined) return undefined;
    const sources = this.#operations.filter(isWhole).map(({ source }) => source);
    try {
      const running = engine.prepareAll(index, sources);
      return running && within(clock, busyMsMax, running).catch(() => undefined);
    } catch {
      return undefined;
    }
  }
}

function isWhole(operation: WireOperation): boolean {
  const action = baseActionOf(operation);
  return (action === "index" || action === "create") && operation.source.length <= sourceBytesMax;
}
