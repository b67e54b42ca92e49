/** Aims steps at the short windows of a protocol: a step waits for the n-th event of a kind. */
import type { SiteMaster } from "./site-master.js";

/**
 * - `raftWrite`, `podWrite`: a master of that kind is about to write a log object or a snapshot.
 * - `fenceWrite`: a `raftWrite` while a move is being cancelled.
 * - `closed`: the first master has applied an entry that changes the home of the cluster.
 * - `moveLog`: the code for moves writes a log line.
 * - `cancel`, `rewrite`: an operator sends that command.
 */
export type TriggerEvent =
  "raftWrite" | "fenceWrite" | "podWrite" | "closed" | "moveLog" | "cancel" | "rewrite";

export interface Trigger {
  readonly event: TriggerEvent;
  readonly count: number;
  /** Time between the event and the step. */
  readonly delayMs: number;
}

interface Armed {
  readonly event: TriggerEvent;
  leftCount: number;
  readonly run: (cause: SiteMaster) => void;
}

export class Triggers {
  #armed: Armed[] = [];

  arm({ event, count }: Trigger, run: (cause: SiteMaster) => void): void {
    this.#armed.push({ event, leftCount: count, run });
  }

  fire(event: TriggerEvent, cause: SiteMaster): void {
    for (const armed of this.#armed) if (armed.event === event) armed.leftCount -= 1;
    const due = this.#armed.filter(({ leftCount }) => leftCount === 0);
    this.#armed = this.#armed.filter(({ leftCount }) => leftCount > 0);
    for (const { run } of due) run(cause);
  }

  clear(): void {
    this.#armed = [];
  }
}
