import { status } from "@grpc/grpc-js";
import { expect, it } from "vitest";

import type { RegisterNodeRequest } from "../../../../src/common/generated/quidditch/master/RegisterNodeRequest.js";
import { CallError } from "../../../../src/node/library/call-error.js";
import type { MasterLink } from "../../../../src/node/library/network/calls.js";
import { Masters } from "../../../../src/node/library/network/masters.js";
import {
  membershipTimes,
  registerOnce,
  registration,
} from "../../../../src/node/library/network/membership.js";
import { validateCommand } from "../../../../src/master/state/commands.js";
import { silentLogger } from "../../../support/cluster/silent-logger.js";
import { VirtualClock } from "../../../support/virtual-clock.js";
import { nodeRegister } from "../../../support/state/commands.js";

/** Like releases 0.1 to 0.5, it validates `grpc_port` and ignores the fields of engines. */
function olderMaster(): MasterLink {
  return {
    call: (_, request) => {
      const { grpc_port: grpcPort = 0 } = request as RegisterNodeRequest;
      const problem = validateCommand(nodeRegister("n1", { grpcPort }));
      const code = problem === undefined ? status.ALREADY_EXISTS : status.INVALID_ARGUMENT;
      return Promise.reject(new CallError(code, problem?.message ?? "the node is registered"));
    },
    probe: () => Promise.resolve(),
    close: () => undefined,
  };
}

it("a data node tries the next master if one is too old to accept its registration", async () => {
  const clock = VirtualClock.repeatable(1_000_000);
  const links = [olderMaster(), olderMaster()];
  const masters = new Masters(links, clock);
  const options = { nodeId: "n1", bindAddr: "h", tier: "", maxShards: 0, labels: {}, version: "" };
  const behaviour = { capabilities: [], processUuid: "p", engineKind: "sqlite-1" };
  const deps = {
    masters,
    clock,
    logger: silentLogger,
    times: membershipTimes,
    request: () => registration(options, 9303, behaviour),
    stats: () => Promise.resolve(undefined),
    onRegistered: () => undefined,
  };
  const attempt = registerOnce(deps, 1_000, new AbortController().signal);
  await expect(attempt).rejects.toThrow("upgrade all masters");
  expect(masters.current).toBe(links[1]);
});
