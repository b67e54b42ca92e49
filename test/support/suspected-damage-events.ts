/**
 * Names of the log events with which a member reports possibly damaged data. Only a test that
 * damages a disk may cause them.
 */
export const suspectedDamageEvents: ReadonlySet<string> = new Set([
  "suspect", // The member no longer trusts its own data.
  "reborn", // It has moved its data aside, and rejoins with a new member ID.
  "peer-state-differs", // The state of a peer differs from that of the majority.
  "states-differ", // The members have different states, and none has a majority.
]);
