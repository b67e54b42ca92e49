/**
 * Tracks the nodes that have rejected a move for balance because they lack capacity. Such a
 * shortage can end without a change of the index or the topology, but it can also last for months.
 * So each plan checks only these nodes and the mean CPU usage. It checks the indices again when a
 * shortage has ended.
 */
import { isBusy } from "../rules/capacity.js";
import type { IndexRules } from "./compiled-rules.js";
import type { PlacementDraft } from "./placement-draft.js";

type Shortage = (draft: PlacementDraft, node: number) => boolean;

const isAtCopiesLimit: Shortage = (draft, node) => draft.isAtCopiesLimit(node);

const hasBusyCpu: Shortage = ({ model }, node) => isBusy(model.nodes.entry(node).cpuLoad);

/** A replacement accepts other copies only after the node that it replaces is empty. */
const isReserved: Shortage = ({ model: { nodes }, rules }, node) =>
  rules.hasReplacements &&
  rules.view
    .intentsWithReplacement(nodes.entry(node).nodeId)
    .some(({ nodeId }) => nodes.hasCopies(nodeId));

export class Shortages {
  readonly #kinds = [isAtCopiesLimit, hasBusyCpu, isReserved].map((applies) => ({
    applies,
    nodes: new Set<number>(),
  }));
  /** By node number: the size of the smallest copy that did not fit on the disk. */
  readonly #neededBytes = new Map<number, number>();
  /** Rules of the indices that avoid a busy CPU, but only while the mean CPU usage is low. */
  readonly #rulesWithLowCpu = new Set<IndexRules>();

  /** Records the shortages of a node that has rejected the copy `at` of the current index. */
  noteRejection(draft: PlacementDraft, at: number, node: number): void {
    const { index } = draft;
    for (const { applies, nodes } of this.#kinds) {
      if (!applies(draft, node)) continue;
      nodes.add(node);
      index.awaitsCapacity = true;
    }
    if (draft.lacksCpu(node)) this.#rulesWithLowCpu.add(draft.indexRules);
    const bytes = index.bytesOf(index.shardOf(at));
    if (draft.isBelowLow(node, bytes)) return;
    this.#neededBytes.set(node, Math.min(bytes, this.#neededBytes.get(node) ?? Infinity));
    index.awaitsCapacity = true;
  }

  /**
   * Marks all waiting indices for balancing if any shortage has ended. Their check records the
   * remaining shortages again. `draft` must have no steps yet.
   */
  markIndicesIfEnded(draft: PlacementDraft): void {
    if (!this.#hasAnyEnded(draft)) return;
    for (const { nodes } of this.#kinds) nodes.clear();
    this.#neededBytes.clear();
    this.#rulesWithLowCpu.clear();
    for (const index of draft.model.indices) {
      index.awaitsBalancing ||= index.awaitsCapacity;
      index.awaitsCapacity = false;
    }
  }

  #hasAnyEnded(draft: PlacementDraft): boolean {
    return (
      this.#kinds.some(({ applies, nodes }) => [...nodes].some((node) => !applies(draft, node))) ||
      [...this.#rulesWithLowCpu].some((rules) => !draft.isMeanCpuLowFor(rules)) ||
      [...this.#neededBytes].some(([node, bytes]) => draft.isBelowLow(node, bytes))
    );
  }
}
