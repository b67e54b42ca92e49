/** Disconnects caused by a limit are logged, however noisy other hosts are. */
import { describe, expect, it } from "vitest";

import { DisconnectLog } from "../../../../src/master/api/grpc/server.js";
import { disconnectHostsMax, disconnectLogMs } from "../../../../src/master/api/limits.js";
import { FakeLog } from "../../../support/api/grpc-harness.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

describe("the rate-limited log of dropped gRPC connections", () => {
  it("has at most one line per host and interval, with a count", () => {
    const log = new FakeLog();
    const clock = new VirtualClock();
    const disconnects = new DisconnectLog({ log, clock });
    disconnects.add("10.0.0.1:5000", "this is not HTTP/2");
    disconnects.add("10.0.0.1:5001", "this is not HTTP/2");
    disconnects.add("10.0.0.2:5000", "too many RST_STREAM frames");
    clock.advanceSync(disconnectLogMs);
    disconnects.add("10.0.0.1:5002", "this is not HTTP/2");
    expect(log.lines.map(({ fields }) => fields)).toEqual([
      expect.objectContaining({ peer: "10.0.0.1:5000", count: 1 }),
      expect.objectContaining({ peer: "10.0.0.2:5000", reason: "too many RST_STREAM frames" }),
      expect.objectContaining({ peer: "10.0.0.1:5002", count: 2 }),
    ]);
  });

  it("tracks only a limited number of client hosts", () => {
    const log = new FakeLog();
    const disconnects = new DisconnectLog({ log, clock: new VirtualClock() });
    for (let n = 0; n <= disconnectHostsMax; n += 1) disconnects.add(`host-${String(n)}:1`, "x");
    const { length } = log.lines;
    disconnects.add(`host-${String(disconnectHostsMax)}:2`, "x");
    expect(log.lines).toHaveLength(length);
    disconnects.add("host-0:2", "x");
    expect(log.lines).toHaveLength(length + 1);
  });
});
