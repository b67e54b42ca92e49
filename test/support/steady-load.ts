/**
 * Background load for tests that restart masters: reads the state, and creates and deletes indices
 * until `stop`. There is one client for each master. A failed call is retried on the next master.
 */
import { setTimeout as pause } from "node:timers/promises";

import { status, type ServiceError } from "@grpc/grpc-js";

import type { MasterClient } from "./master-client.js";

/** A call that the load repeats. `round` counts from 0, and stays the same for retries. */
type Call = (client: MasterClient, round: number) => Promise<unknown>;

/** The constructor starts the load. `stop` also closes the clients. */
export class SteadyLoad {
  /** Errors of the calls that got PERMISSION_DENIED, or that failed on every master. */
  readonly failures: string[] = [];
  /** Number of successful calls. */
  succeededCount = 0;
  readonly #clients: readonly MasterClient[];
  readonly #loops: Promise<unknown>;
  #isStopped = false;

  constructor(clients: readonly MasterClient[], extraCalls: readonly Call[] = []) {
    this.#clients = clients;
    this.#loops = Promise.all([
      this.#repeatUntilStopped((client) => client.state("CONSISTENCY_LINEARIZABLE", 3_000)),
      this.#repeatUntilStopped(createOrDeleteIndex),
      ...extraCalls.map((call) => this.#repeatUntilStopped(call)),
    ]);
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#loops;
    for (const client of this.#clients) client.close();
  }

  async #repeatUntilStopped(call: Call): Promise<void> {
    for (let round = 0; !this.#isStopped; round += 1) {
      const attemptErrors: string[] = [];
      // Tries each master twice.
      for (const client of [...this.#clients, ...this.#clients]) {
        try {
          await call(client, round);
          this.succeededCount += 1;
          attemptErrors.length = 0; // The earlier attempts do not count as a failure.
          break;
        } catch (thrown) {
          // A denied call is a failure, even if another master accepts it.
          const isDenied = (thrown as ServiceError).code === status.PERMISSION_DENIED;
          if (isDenied) this.failures.push(String(thrown));
          else attemptErrors.push(String(thrown));
        }
      }
      if (attemptErrors.length > 0) this.failures.push(attemptErrors.join("; "));
      // Short enough not to miss a restart, but leaves CPU time for the masters.
      await pause(10);
    }
  }
}

/** Each index gets a new name, because the data nodes written in Go reject a reused name. */
async function createOrDeleteIndex(client: MasterClient, round: number): Promise<void> {
  try {
    if (round % 2 === 0) await client.createIndex(`short-${String(round)}`, { timeoutMs: 3_000 });
    else await client.deleteIndex(`short-${String(round - 1)}`);
  } catch (error) {
    // An earlier attempt may have succeeded although its response was lost.
    const { code } = error as ServiceError;
    if (code !== status.ALREADY_EXISTS && code !== status.NOT_FOUND) throw error;
  }
}
