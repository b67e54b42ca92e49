/** Ends the scrolls and tasks of a limited token after it was changed or revoked, or has expired. */
import type { Clock } from "../../../common/base/clock.js";
import { pause } from "../../../common/host/pause.js";
import type { Caller } from "../../../common/security/access/callers.js";
import { accessCacheMs, accessCacheMsMax } from "../limits.js";
import type { WatchOwner } from "../owner-watch.js";

/** Calls a master. */
export type HasLostRevision = (name: string, revision: number) => Promise<boolean>;

interface Watched {
  readonly name: string;
  readonly revision: number;
  readonly ends: Set<() => void>;
  confirmedMs: number;
}

/** A token with other rights is another owner, but a token with another secret is not. */
export function ownerOf({ via, name, limits }: Caller): string {
  return limits === undefined ? `${via} ${name}` : `limited ${name} ${limits.revision}`;
}

export class Owners {
  readonly #clock: Clock;
  readonly #watched = new Map<string, Watched>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  readonly watch: WatchOwner = (owner, end) => {
    const [via, name = "", revision] = owner.split(" ");
    if (via !== "limited") return () => undefined;
    const confirmedMs = this.#clock.monotonicMs();
    const watched = this.#watched.get(owner) ?? {
      name,
      revision: Number(revision),
      ends: new Set(),
      confirmedMs,
    };
    this.#watched.set(owner, watched);
    watched.ends.add(end);
    return () => watched.ends.delete(end);
  };

  /** Runs until the signal is aborted. */
  async keepChecking(hasLost: HasLostRevision, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      await Promise.all([...this.#watched].map((one) => this.#check(one, hasLost)));
      await pause(this.#clock, accessCacheMs / 2, signal);
    }
  }

  async #check([owner, watched]: [string, Watched], hasLost: HasLostRevision): Promise<void> {
    const startMs = this.#clock.monotonicMs();
    const { name, revision, ends } = watched;
    const isLost = await hasLost(name, revision).catch(() => undefined);
    if (isLost === false) watched.confirmedMs = startMs;
    if (isLost === true || startMs - watched.confirmedMs >= accessCacheMsMax) {
      for (const end of ends) end();
      ends.clear();
    }
    if (ends.size === 0) this.#watched.delete(owner);
  }
}
