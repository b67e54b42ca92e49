/** Calls operations in a worker thread. The thread starts with the first call. */
import { setFlagsFromString } from "node:v8";
import { Worker } from "node:worker_threads";
import { threadProgram } from "../../host/thread-program.js";
import { errorOf, type Failure } from "./failures.js";
import type { Operations } from "./operations.js";

export type Name = keyof Operations;
export type Rest<N extends Name> = Operations[N] extends (path: string, ...rest: infer R) => unknown
  ? R
  : never;
export type Result<N extends Name> = ReturnType<Operations[N]>;

export interface Call {
  readonly name: Name;
  readonly path: string;
  readonly rest: readonly unknown[];
}

export type Reply = { readonly result: unknown } | { readonly failure: Failure };

/** V8's default would let each thread keep much more garbage. */
const resourceLimits = { maxYoungGenerationSizeMb: 6 };

export class Thread {
  #worker: Worker | undefined;
  /** Replies arrive in the order of the calls. */
  readonly #waiting: ((reply: Reply) => void)[] = [];

  get callsCount(): number {
    return this.#waiting.length;
  }

  async call<N extends Name>(name: N, path: string, ...rest: Rest<N>): Promise<Result<N>> {
    const worker = (this.#worker ??= this.#start());
    worker.postMessage({ name, path, rest } satisfies Call);
    worker.ref();
    const reply = await new Promise<Reply>((resolve) => this.#waiting.push(resolve));
    if ("failure" in reply) throw errorOf(reply.failure);
    return reply.result as Result<N>;
  }

  async stop(): Promise<void> {
    await this.#worker?.terminate();
  }

  #start(): Worker {
    const { url, options } = threadProgram("worker", import.meta.url);
    // The launcher sets this flag for the main thread. It would override the limits of this one.
    setFlagsFromString("--max-semi-space-size=0");
    const worker = new Worker(url, { ...options, resourceLimits });
    let message = "the SQLite thread was stopped";
    worker.on("message", (reply: Reply) => {
      this.#waiting.shift()?.(reply);
      if (this.#waiting.length === 0) worker.unref();
    });
    worker.on("error", (error) => {
      message = `the SQLite thread failed: ${String(error)}`;
    });
    worker.on("exit", () => {
      this.#worker = undefined;
      for (const resolve of this.#waiting.splice(0)) {
        resolve({ failure: { isDamage: false, message } });
      }
    });
    return worker;
  }
}
