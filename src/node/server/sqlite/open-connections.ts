/**
 * The connections of one thread, within limits that do not depend on the number of copies. Only the
 * last few that were used keep their page cache.
 */
import { cachingConnectionsCountMax } from "../limits.js";
import type { Connection } from "../database/connection.js";
import { forgetView } from "../format-2/views.js";

export class OpenConnections {
  readonly #all = new Map<string, Connection>();
  /** The paths of the connections with and without a page cache, the least recently used first. */
  readonly #caching = new Set<string>();
  readonly #shrunk = new Set<string>();

  use(path: string, open: (path: string) => Connection): Connection {
    const connection = this.#all.get(path) ?? open(path);
    this.#all.set(path, connection);
    this.#shrunk.delete(path);
    this.#caching.delete(path);
    this.#caching.add(path);
    return connection;
  }

  close(path: string): void {
    const connection = this.#all.get(path);
    for (const paths of [this.#all, this.#caching, this.#shrunk]) paths.delete(path);
    if (connection === undefined) return;
    forgetView(connection);
    connection.database.close();
  }

  /**
   * Frees memory, and returns the paths that should be closed. Closing writes to the disk, so it
   * must be a call of that copy: if it hangs, no other copy may fail.
   */
  trim(countMax: number): string[] {
    const surplus: string[] = [];
    for (const path of this.#caching) {
      const connection = this.#all.get(path);
      const isOld = this.#caching.size > Math.min(cachingConnectionsCountMax, countMax);
      if (!isOld && connection?.hasGarbage !== true) continue;
      this.#caching.delete(path);
      if (connection?.shrink() === true) this.#shrunk.add(path);
      else surplus.push(path);
    }
    for (const path of this.#shrunk) {
      if (this.#caching.size + this.#shrunk.size <= countMax) break;
      this.#shrunk.delete(path);
      surplus.push(path);
    }
    return surplus;
  }
}
