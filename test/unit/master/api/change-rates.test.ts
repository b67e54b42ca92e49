/** The limit on the rate of changes that one caller can request. */
import { expect, it } from "vitest";

import {
  certifiedCaller,
  type Permission,
  plainCaller,
} from "../../../../src/common/security/access/callers.js";
import { TokenBuckets } from "../../../../src/common/base/token-buckets.js";
import { ChangeRates } from "../../../../src/master/api/admission.js";
import { changesPerCaller } from "../../../../src/master/api/limits.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

const ann = certifiedCaller({ role: "operator", name: "ann" });
const ben = certifiedCaller({ role: "operator", name: "ben" });
const somebody = plainCaller(["admin"]);
const here = { remoteAddress: "10.0.0.1" };
const elsewhere = { remoteAddress: "10.0.0.2" };

it("a caller that exceeds the API's write rate limit is rejected until its retry delay has passed", () => {
  const clock = new VirtualClock();
  const rates = new ChangeRates(clock);
  const ask = (caller: typeof ann, permission: Permission = "index", from = here): unknown =>
    rates.refusalOf(caller, permission, from);
  for (let n = 0; n < changesPerCaller.burst; n += 1) expect(ask(ann)).toBeUndefined();
  expect(ask(ann, "index", elsewhere)).toMatchObject({
    code: "overloaded",
    details: { retryAfterMs: 1000 },
    message: expect.stringContaining("wait 1 s") as string,
  });
  expect(ask(ben)).toBeUndefined();
  for (const permission of ["read", "node", "metrics", "open"] as const) {
    expect(ask(ann, permission)).toBeUndefined();
  }
  clock.advanceSync(1000);
  for (let n = 0; n < changesPerCaller.perSecond; n += 1) expect(ask(ann)).toBeUndefined();
  expect(ask(ann)).toBeDefined();
});

it("the API's write rate limit counts anonymous callers separately for each host", () => {
  const rates = new ChangeRates(new VirtualClock());
  for (let n = 0; n < changesPerCaller.burst; n += 1) rates.refusalOf(somebody, "index", here);
  expect(rates.refusalOf(somebody, "index", here)).toBeDefined();
  expect(rates.refusalOf(somebody, "index", elsewhere)).toBeUndefined();
});

it("the rate limiter forgets its oldest caller if it tracks too many callers", () => {
  const buckets = new TokenBuckets({ burst: 1, perSecond: 0 });
  expect(buckets.take("first", 0)).toBe(true);
  expect(buckets.take("first", 0)).toBe(false);
  for (let n = 0; n < 5_000; n += 1) buckets.take(String(n), 0);
  expect(buckets.take("4999", 0)).toBe(false);
  expect(buckets.take("first", 0)).toBe(true);
});
