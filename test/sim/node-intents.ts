/**
 * An operator who sets intents for data nodes during the faults: drain, restart, replace or
 * exclude. The checks of the committed state cover the resulting moves.
 */
import { MasterError } from "../../src/common/base/errors.js";
import type { Command } from "../../src/master/state/commands.js";
import type { NodeIntent, NodeIntentKind } from "../../src/common/model/model.js";
import type { MasterPlace } from "./place.js";
import type { Fault } from "./plan.js";
import type { Reference } from "./reference.js";
import type { Coverage } from "./violation.js";

const budgetMs = 8000;
const kinds: readonly NodeIntentKind[] = ["drain", "drain", "restart", "replace", "exclude"];

export class NodeIntents {
  readonly #deps: {
    readonly masters: readonly MasterPlace[];
    /** The data nodes are named n1, n2 and so on. */
    readonly nodesCount: number;
    readonly reference: Pick<Reference, "state">;
    readonly coverage: Coverage;
  };
  /** Place of the master that serves each open proposal. */
  readonly #open = new Map<number, number>();
  #proposals = 0;

  constructor(deps: {
    readonly masters: readonly MasterPlace[];
    readonly nodesCount: number;
    readonly reference: Pick<Reference, "state">;
    readonly coverage: Coverage;
  }) {
    this.#deps = deps;
  }

  /** Forgets the proposals of a process that has ended. */
  onEnded(place: number): void {
    for (const [no, at] of this.#open) if (at === place) this.#open.delete(no);
  }

  /** Sets an intent for a node. Returns the function that cancels it. */
  set({ who, amount }: Pick<Fault, "who" | "amount">): () => void {
    const { nodesCount, masters } = this.#deps;
    const intent = kinds[Math.floor(amount * 1024) % kinds.length] ?? "drain";
    const nodeId = nodeIdOf(who % nodesCount);
    const replacementId = intent === "replace" ? nodeIdOf((who + 1) % nodesCount) : "";
    const words = { owner: "operator", reason: "because" };
    const place = who % masters.length;
    this.#propose(place, {
      kind: "node.intent",
      nodeId,
      intent,
      replacementId,
      expiresAtMs: 0,
      ...words,
    });
    return () => {
      this.#clear(place, { nodeId, kind: intent });
    };
  }

  /** Cancels all intents through the master at a place. Call it until it returns true. */
  areGone(place: number | undefined): boolean {
    const { intents } = this.#deps.reference.state;
    if (intents.size === 0) return true;
    if (place === undefined || this.#open.size > 0) return false;
    for (const intent of intents.values()) this.#clear(place, intent);
    return false;
  }

  #clear(place: number, { nodeId, kind }: Pick<NodeIntent, "nodeId" | "kind">): void {
    const how = { onlyExpired: false, epoch: 0 };
    this.#propose(place, { kind: "node.intentClear", nodeId, intent: kind, ...how });
  }

  #propose(place: number, command: Command): void {
    const { masters, coverage } = this.#deps;
    const master = masters[place];
    const plane = master?.member?.controlPlane;
    if (master?.loop === undefined || plane === undefined) return;
    this.#proposals += 1;
    const no = this.#proposals;
    this.#open.set(no, place);
    const { clock } = master.loop;
    master.loop.run(() => {
      const deadlineMs = clock.monotonicMs() + budgetMs;
      plane.propose(command, { deadlineMs, origin: "operator" }).then(
        ({ result }) => {
          this.#open.delete(no);
          coverage.count(`${command.kind}: ${result.ok ? "done" : result.code}`);
        },
        (thrown: unknown) => {
          this.#open.delete(no);
          coverage.count(`${command.kind}: ${MasterError.from(thrown).code}`);
        },
      );
    });
  }
}

function nodeIdOf(at: number): string {
  return `n${String(at + 1)}`;
}
