import { expect, it } from "vitest";

import { ConnectionAge } from "../../../../../src/common/net/http2/server-connection.js";

const limits = { keepaliveIntervalMs: 10, keepaliveTimeoutMs: 5, idleMsMax: 100, ageMsMax: 1000 };

it("a silent connection is closed after one unanswered keepalive ping", () => {
  const age = new ConnectionAge(limits);
  expect(age.pass(9, true)).toBeUndefined();
  expect(age.pass(1, true)).toBe("ping");
  expect(age.pass(4, true)).toBeUndefined();
  expect(age.pass(1, true)).toBe("dead");
  age.heard();
  expect(age.pass(9, true)).toBeUndefined();
  expect(age.pass(1, true)).toBe("ping");
});

it("expires a connection at its maximum idle time or its maximum age", () => {
  const idle = new ConnectionAge(limits);
  const verdicts = (age: ConnectionAge, isBusy: boolean, untilMs: number): number => {
    for (let ms = 5; ms <= untilMs; ms += 5) {
      age.heard();
      if (age.pass(5, isBusy) === "expired") return ms;
    }
    return Infinity;
  };
  expect(verdicts(idle, false, 95)).toBe(Infinity);
  expect(verdicts(idle, true, 200)).toBe(Infinity);
  expect(verdicts(idle, false, 200)).toBe(100);
  expect(verdicts(new ConnectionAge(limits), true, 2000)).toBe(1000);
});
