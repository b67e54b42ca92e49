/**
 * What every member must do for clients once nothing goes wrong any more: acknowledge a write and
 * answer a linearizable read. A call that fails is made again, as clients do; a member at which it
 * never succeeds is for whoever waits to notice.
 */
import type { Random } from "../../src/base/random.js";
import type { Clients } from "./clients.js";
import type { RequestKind } from "./plan.js";
import { drawText } from "./seeded.js";

/** Numbers of these requests begin here, above those of every plan. */
export const calmRequestNoMin = 1_000_000;
const kinds: readonly RequestKind[] = ["clusterSettings", "get"];

/** See the file comment. */
export class CalmRequests {
  readonly #clients: Clients;
  readonly #random: Random;
  /** Number of the last request of a kind at a place, since it was last begun anew. */
  readonly #asked = new Map<string, number>();
  #requestNo = calmRequestNoMin;

  constructor(clients: Clients, random: Random) {
    this.#clients = clients;
    this.#random = random;
  }

  /** What was served so far no longer counts. */
  startOver(): void {
    this.#asked.clear();
  }

  /** Whether the masters at all these places have served both; asks those that have not. */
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

  /** Asks once; returns the number of the request. */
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
