/** Reads and writes continuously. If a member fails, the call is retried on the next one. */
import { setTimeout as pause } from "node:timers/promises";

import { status, type ServiceError } from "@grpc/grpc-js";

import type { MasterClient } from "./master-client.js";

/** One call of a round; `n` counts the rounds. */
type Call = (client: MasterClient, n: number) => Promise<unknown>;

/** Closes the clients that it is given. */
export class SteadyLoad {
  readonly failures: string[] = [];
  callsCount = 0;
  readonly #clients: readonly MasterClient[];
  readonly #over: Promise<unknown>;
  #isOver = false;

  /** Each round also makes the calls in `more`. */
  constructor(clients: readonly MasterClient[], more: readonly Call[] = []) {
    this.#clients = clients;
    this.#over = Promise.all([
      this.#repeat((client) => client.state("CONSISTENCY_LINEARIZABLE", 3_000)),
      this.#repeat((client, n) =>
        // A Go node rejects an index name that was used before.
        (n % 2 === 0
          ? client.createIndex(`short-${String(n)}`, { timeoutMs: 3_000 })
          : client.deleteIndex(`short-${String(n - 1)}`)
        )
          // An earlier attempt may have succeeded although its response was lost.
          .catch((error: unknown) => {
            const { code } = error as ServiceError;
            if (code !== status.ALREADY_EXISTS && code !== status.NOT_FOUND) throw error;
          }),
      ),
      ...more.map((call) => this.#repeat(call)),
    ]);
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#over;
    for (const client of this.#clients) client.close();
  }

  async #repeat(call: Call): Promise<void> {
    for (let n = 0; !this.#isOver; n += 1) {
      const reasons: string[] = [];
      for (const client of [...this.#clients, ...this.#clients]) {
        try {
          await call(client, n);
          this.callsCount += 1;
          reasons.length = 0;
          break;
        } catch (thrown) {
          // A denied call is a failure, even if another member accepts it.
          const isDenied = (thrown as ServiceError).code === status.PERMISSION_DENIED;
          (isDenied ? this.failures : reasons).push(String(thrown));
        }
      }
      if (reasons.length > 0) this.failures.push(reasons.join("; "));
      // Frequent enough to overlap every restart, but leaves processor time for the masters.
      await pause(10);
    }
  }
}
