/**
 * The imbalance that the planner minimizes: a sum over all nodes of functions of their copies,
 * bytes, CPU load, and copies of each index. The effect of a move depends only on the two nodes
 * involved. Each move must lower the sum by a minimum, so planning ends, and a balanced cluster
 * stays as it is. Primary roles are not part of the sum, because a change of roles copies no data.
 */

/**
 * Weight of the squared total size of a node's copies, measured in multiples of the mean size of a
 * copy. The squared number of copies has the weight 1.
 */
const byteWeight = 0.5;
/**
 * Weight of the squared number of copies of one index on a node. The weight is so low that a
 * difference of one copy between two nodes causes no move.
 */
const spreadWeight = 0.25;
/**
 * Extra weight of the copies of an index on a node that exceed the node's even share (the index's
 * copies per node) by more than one.
 */
const crowdingWeight = 2.5;
/** Weight of the squared CPU usage above {@link warmCpuPercent}. */
const cpuLoadWeight = 0.05;
const warmCpuPercent = 60;
const cpuLoadCostPerCopyMax = 8;

/**
 * Minimum gain (decrease of the imbalance) of a move. A move between two nodes that differ by two
 * copies has the gain 2. A difference of one copy, or a slightly better spread of one index, is not
 * enough for a move.
 */
export const gainMin = 1.5;

/**
 * Cost of a node that the rules allow but do not prefer. It exceeds the sum of all other costs, so
 * that such a node is used only if there is no other.
 */
export const notPreferredCost = 1e15;

/**
 * Cost for each millisecond of work per second by which a copy raises a node above its fair
 * workload (see rules/workload.ts). It outweighs the imbalance.
 */
export const overloadCost = 1e6;

/**
 * The workload of a moved copy counts slightly more on its new node, by this factor. Otherwise, a
 * shard that is too busy for any node would move again and again to the node with the lowest other
 * workload.
 */
export const arrivalRatio = 1.05;

/**
 * A move is worthwhile if a node exceeds its fair workload by `worthwhileExcess`, as a fraction of
 * the mean workload in its storage tier. While the measured averages are uncertain (`doubt`, from 0
 * to 1), `doubt * uncertaintySurcharge` is added to that threshold.
 */
const worthwhileExcess = 0.09;
const uncertaintySurcharge = 0.3;
/** Replaces `worthwhileExcess` if another copy of the shard has moved recently (`isSecond`). */
const repeatedMoveExcess = 0.17;

/**
 * Cost of a move that relieves a busy node, for the search in relieving.ts. `workload` is that of
 * the copy, as a fraction of the mean workload of the nodes in the tier. `size` is a multiple of
 * the mean size of a copy.
 */
export function workloadMoveCost(
  workload: number,
  size: number,
  { doubt, isSecond }: { readonly doubt: number; readonly isSecond: boolean },
): number {
  const excess = (isSecond ? repeatedMoveExcess : worthwhileExcess) + doubt * uncertaintySurcharge;
  const gain = excess * Math.min(excess, 2 * workload);
  return gain * (0.75 + 0.25 * Math.min(2, size));
}

/**
 * Increase of the imbalance if a copy of `size` arrives at a node that has `copies` with the total
 * size `load`.
 */
export function arrivalCost(copies: number, load: number, size: number): number {
  return 2 * copies + 1 + byteWeight * size * (2 * load + size);
}

/**
 * Decrease of the imbalance if a copy of `size` leaves a node that has `copies` with the total size
 * `load`.
 */
export function departureGain(copies: number, load: number, size: number): number {
  return 2 * copies - 1 + byteWeight * size * (2 * load - size);
}

/**
 * Cost of one more copy of an index on a node that has `indexCopies` of it, where `share` is the
 * number per node if the index is spread evenly.
 */
export function crowding(indexCopies: number, share: number): number {
  const over = Math.max(0, indexCopies - share);
  return spreadWeight * (2 * indexCopies + 1) + 2 * crowdingWeight * over;
}

/**
 * Cost of adding a copy that uses `perCopy` percent of the CPU to a node that uses `cpuPercent`.
 * CPU statistics are late and inexact, so the cost is capped: it can make nodes differ by only a
 * few copies.
 */
export function cpuLoadArrivalCost(cpuPercent: number, perCopy: number): number {
  return Math.min(
    cpuLoadCostPerCopyMax,
    cpuLoadCost(cpuPercent + perCopy) - cpuLoadCost(cpuPercent),
  );
}

function cpuLoadCost(cpuPercent: number): number {
  const above = Math.max(0, cpuPercent - warmCpuPercent);
  return cpuLoadWeight * above * above;
}
