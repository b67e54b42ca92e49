/** Random exchanges of events between the journals of two masters. */
import { describe, expect, it } from "vitest";

import { EventJournal, type JournalEvent } from "../../../../src/master/api/event-journal.js";
import { eventsPerKindMax, eventsPerPageMax } from "../../../../src/master/api/limits.js";
import { createRandom } from "../../../../src/common/base/random.js";

export function eventAt(atMs: number, kind: JournalEvent["kind"] = "index"): JournalEvent {
  return { atMs, kind, subject: "logs", text: "was created" };
}

/** Copies all events after `cursor`, and returns the next cursor. */
export function copy(from: EventJournal, to: EventJournal, cursor: string): string {
  const page = from.after(cursor);
  expect(page.events.length).toBeLessThanOrEqual(eventsPerPageMax);
  for (const event of page.events) to.add(event);
  return page.hasMore ? copy(from, to, page.cursor) : page.cursor;
}

export function describeExchanges(seeds: readonly number[]): void {
  describe("a master's history of cluster events", () => {
    it.each(seeds)(
      "matches another master's history after the two exchange events (random seed %i)",
      (seed) => {
        const random = createRandom(seed);
        const [first, second] = [new EventJournal("first"), new EventJournal("second")];
        const times = { leader: new Set<number>(), index: new Set<number>() };
        let [ofFirst, ofSecond] = ["", ""];
        for (let count = 0; count < 4 * eventsPerKindMax; count += 1) {
          const kind = random.below(10) === 0 ? "leader" : "index";
          const atMs = random.below(5 * eventsPerKindMax);
          times[kind].add(atMs);
          (random.below(2) === 0 ? first : second).add(eventAt(atMs, kind));
          if (random.below(700) === 0) ofFirst = copy(first, second, ofFirst);
          if (random.below(700) === 0) ofSecond = copy(second, first, ofSecond);
        }
        ofFirst = copy(first, second, ofFirst);
        ofSecond = copy(second, first, ofSecond);
        const expected = (["leader", "index"] as const).flatMap((kind) =>
          [...times[kind]]
            .sort((a, b) => a - b)
            .slice(-eventsPerKindMax)
            .map((atMs) => eventAt(atMs, kind)),
        );
        expect(first.all()).toEqual(expected);
        expect(second.all()).toEqual(expected);
        copy(first, second, ofFirst);
        expect(second.after(ofSecond).events).toEqual([]);
      },
    );
  });
}
