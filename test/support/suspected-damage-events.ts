/**
 * Events that a member logs when it suspects damage to its own or a peer's data. `reborn` means
 * that it rejoins with a new member ID. Only a test that damages a disk may cause these events.
 */
export const suspectedDamageEvents: ReadonlySet<string> = new Set([
  "suspect",
  "reborn",
  "peer-state-differs",
  "states-differ",
]);
