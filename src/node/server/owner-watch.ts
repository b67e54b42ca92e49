/** Lets scrolls and tasks end with the rights of the token that has started them. */

/** Calls `end` once the owner has lost its rights. Returns a function that cancels this. */
export type WatchOwner = (owner: string, end: () => void) => () => void;
