/** Concurrent voting exclusions, with each order of their steps and with steps that fail. */
import { setImmediate } from "node:timers/promises";
import { afterEach, expect, it } from "vitest";

import { MasterError } from "../../../../../src/common/base/errors.js";
import { createRandom, type Random } from "../../../../../src/common/base/random.js";
import { votingExclusions } from "../../../../../src/master/state/settings/voting-exclusions.js";
import { FakeMemberAdmin } from "../../../../support/api/fake-member-admin.js";
import { HttpHarness } from "../../../../support/api/http-harness.js";

const path = "/_cluster/voting_config_exclusions";
const memberAdmin = new FakeMemberAdmin();
const http = new HttpHarness(undefined, undefined, { memberAdmin });
/** Each runs one step of a request. A failure is reported after the step has had its effect. */
const held: ((fails: boolean) => void)[] = [];
let isHolding = false;

afterEach(() => http.stop());

function holding<Args extends unknown[], Result>(
  step: (...args: Args) => Promise<Result>,
): (...args: Args) => Promise<Result> {
  return async (...args) => {
    const fails = isHolding && (await new Promise<boolean>((resolve) => held.push(resolve)));
    const result = await step(...args);
    if (fails) throw new MasterError("wrong_state", "the step has failed");
    return result;
  };
}

/** Returns the names that got status 200. */
async function race(names: readonly string[], random: Random): Promise<Set<string>> {
  const accepted = new Set<string>();
  const requests: Promise<void>[] = [];
  let openCount = 0;
  const untilHeld = async (): Promise<void> => {
    while (held.length < openCount) await setImmediate();
  };
  isHolding = true;
  for (const name of names) {
    openCount += 1;
    const request = http.sendJson(`POST ${path}?node_names=${name}`).then(({ status }) => {
      if (status === 200) accepted.add(name);
      openCount -= 1;
    });
    requests.push(request);
    await untilHeld();
  }
  while (openCount > 0) {
    // The newest step is preferred, so that a request often overtakes the others.
    const at = random.below(3) > 0 ? held.length - 1 : random.below(held.length);
    held.splice(at, 1)[0]?.(random.below(8) === 0);
    await untilHeld();
  }
  await Promise.all(requests);
  isHolding = false;
  return accepted;
}

it("concurrent voting exclusion requests exclude at most one of three masters", async () => {
  const members = memberAdmin.view.members.map((one) => ({ ...one, lastContactMs: 40 }));
  memberAdmin.view = { ...memberAdmin.view, members };
  await http.start();
  const { controlPlane } = http;
  controlPlane.propose = holding(controlPlane.propose.bind(controlPlane));
  controlPlane.read = holding(controlPlane.read.bind(controlPlane));
  let acceptedCount = 0;
  for (let seed = 1; seed <= 120; seed += 1) {
    const random = createRandom(seed);
    const names = Array.from({ length: 3 }, () => `m${String(1 + random.below(2))}`);
    const accepted = await race(names, random);
    const listed = votingExclusions(controlPlane.state.settings).map(({ name }) => name);
    expect(accepted.size, `seed ${String(seed)}`).toBeLessThan(2);
    expect(listed, `seed ${String(seed)}`).toEqual(expect.arrayContaining([...accepted]));
    acceptedCount += accepted.size;
    await http.sendJson(`DELETE ${path}`);
    expect(controlPlane.state.settings).toEqual({});
  }
  expect(acceptedCount).toBeGreaterThan(30);
});
