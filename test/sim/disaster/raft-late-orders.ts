/**
 * Delivers recent orders to the data nodes again, around the start of a new incarnation. An old
 * leader rarely has a new order at that time, so late orders are the main test of a node's fence.
 */
import type { Random } from "../../../src/common/base/random.js";
import { between, streamOf } from "../seeded.js";
import type { Site } from "../site/site.js";
import { orderMethods } from "./raft-fencing.js";

const requestsCountMax = 8;
/** A revival waits 10 s for the other masters before it contacts the data nodes. */
const delayMsMax = 25_000;

export class LateOrders {
  readonly #site: Site;
  readonly #random: Random;
  /** Functions that send an order again, oldest first. */
  readonly #recent: (() => void)[] = [];

  constructor(site: Site) {
    this.#site = site;
    this.#random = streamOf(site.seed, "late orders");
    site.nodes.onSent.push((place, call) => {
      const loop = site.machines[place]?.loop;
      if (loop === undefined || !orderMethods.has(call.method)) return;
      this.#recent.push(() => {
        site.masterDeps.routes.call(place, loop, call).catch(() => undefined);
      });
      if (this.#recent.length > requestsCountMax) this.#recent.shift();
    });
  }

  repeatRecent(): void {
    for (const send of this.#recent) {
      this.#site.world.after(between(this.#random, 0, delayMsMax), send);
    }
  }
}
