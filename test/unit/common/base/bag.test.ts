/** A bag against a Set that does the same. */
import { expect, it } from "vitest";

import { Bag, type BagMember } from "../../../../src/common/base/shared-timer.js";
import { createRandom } from "../../../../src/common/base/random.js";

it("the unordered collection Bag holds the same items as a Set after random additions and deletions", () => {
  const random = createRandom(1);
  const members = Array.from({ length: 12 }, (): BagMember => ({ bagPosition: -1 }));
  const bag = new Bag<BagMember>();
  const set = new Set<BagMember>();
  for (let step = 0; step < 2_000; step += 1) {
    const member = members[random.below(members.length)];
    if (member === undefined) continue;
    if (random.below(2) === 0) expect(bag.delete(member)).toBe(set.delete(member));
    else if (!set.has(member)) {
      bag.add(member);
      set.add(member);
    }
    expect(bag.size).toBe(set.size);
    expect(new Set(bag.all())).toEqual(set);
  }
  const [kept] = set;
  if (kept !== undefined)
    expect(() => {
      bag.add(kept);
    }).toThrow("must not already be in a bag");
});
