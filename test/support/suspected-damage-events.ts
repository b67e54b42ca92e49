/**
 * Events that a member logs when it suspects damage to its own or a peer's data, or restarts for
 * that reason. They must not occur in a test that does not damage a disk.
 */
export const suspectedDamageEvents: ReadonlySet<string> = new Set([
  "suspect",
  "reborn",
  "peer-state-differs",
  "states-differ",
]);
