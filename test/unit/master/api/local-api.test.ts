/** Calls of the gRPC API within the process. */
import { expect, it } from "vitest";

import { plainCaller } from "../../../../src/common/security/access/callers.js";
import type { CallContext } from "../../../../src/master/api/call-context.js";
import { LocalApi } from "../../../../src/master/api/operations/local-api.js";
import { FakeControlPlane } from "../../../support/fake-control-plane.js";
import { testDeps } from "../../../support/api/grpc-harness.js";
import { indexCreate } from "../../../support/state/commands.js";
import { wire } from "../../../../src/common/net/protocol/load.js";
import { VirtualClock } from "../../../support/virtual-clock.js";

it("an in-process API call returns the same messages and errors as a call over gRPC", async () => {
  const clock = new VirtualClock();
  const controlPlane = new FakeControlPlane(clock);
  const api = new LocalApi(testDeps(controlPlane, clock));
  const context: CallContext = {
    caller: plainCaller(["admin"]),
    peerHost: "127.0.0.1",
    origin: "127.0.0.1:9",
    requestId: "",
    signal: new AbortController().signal,
    callerDeadlineMs: undefined,
    deadlineMs: clock.monotonicMs() + 1_000,
  };
  controlPlane.accept(indexCreate("a"));
  const explained = await api.call("ExplainShard", { index_name: "a" }, context);
  const { responseDeserialize, responseSerialize } = wire.AllocationAdmin.service.ExplainShard;
  expect(explained.copies).toHaveLength(1);
  expect(explained).toEqual(responseDeserialize(responseSerialize(explained)));
  await expect(api.call("DeleteIndex", { index_name: "b" }, context)).rejects.toMatchObject({
    code: "index_not_found",
  });
});
