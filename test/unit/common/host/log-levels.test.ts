/** Tests temporary log levels and how they end. */
import { expect, it } from "vitest";

import type { LogLevel } from "../../../../src/common/config/model.js";
import { LogLevels } from "../../../../src/common/host/logger.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

it("the configured log level is restored when the latest temporary override expires", () => {
  const clock = new VirtualClock();
  const set: LogLevel[] = [];
  const log = { setLevel: (level: LogLevel) => void set.push(level), info: () => undefined };
  let configured: LogLevel = "info";
  const levels = new LogLevels(() => configured, { clock, log });
  levels.setFor("debug", 10_000);
  clock.advanceSync(9_000);
  levels.setFor("error", 10_000);
  clock.advanceSync(9_000);
  expect(set).toEqual(["debug", "error"]);
  configured = "warn";
  clock.advanceSync(1_000);
  expect(set).toEqual(["debug", "error", "warn"]);
  expect(levels.configured).toBe("warn");
});
