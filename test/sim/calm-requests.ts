/**
 * After the faults, each member must acknowledge a write and serve a linearizable read. Failed
 * requests are retried. The caller detects a member at which they never succeed.
 */
import type { Random } from "../../src/common/base/random.js";
import type { Clients } from "./clients.js";
import type { RequestKind } from "./plan.js";
import { drawText } from "./seeded.js";

/** First number of these requests. It is higher than the numbers of any plan. */
export const calmRequestNoMin = 1_000_000;
const kinds: readonly RequestKind[] = ["clusterSettings", "get"];

export class CalmRequests {
  readonly #clients: Clients;
  readonly #random: Random;
  /** Number of the last request of each kind at each place, since the last `startOver`. */
  readonly #asked = new Map<string, number>();
  #requestNo = calmRequestNoMin;

  constructor(clients: Clients, random: Random) {
    this.#clients = clients;
    this.#random = random;
  }

  /** Forgets which requests were served. */
  startOver(): void {
    this.#asked.clear();
  }

  /** True if the masters at these places have served both requests. Sends the missing ones. */
  areServed(places: readonly number[]): boolean {
    const open = places.flatMap((place) => kinds.filter((kind) => !this.#isServed(kind, place)));
    return open.length === 0;
  }

  #isServed(kind: RequestKind, place: number): boolean {
    const key = `${kind} at ${String(place)}`;
    const no = this.#asked.get(key);
    if (no !== undefined && this.#clients.wasServed(no)) return true;
    if (no === undefined || !this.#clients.isOpen(no)) this.#asked.set(key, this.ask(kind, place));
    return false;
  }

  /** Sends one request, and returns its number. */
  ask(kind: RequestKind, place: number): number {
    const no = this.#requestNo;
    this.#requestNo += 1;
    this.#clients.send({
      no,
      atMs: 0,
      kind,
      via: place,
      key: 0,
      amount: 0,
      value: drawText(this.#random, 12),
    });
    return no;
  }
}
