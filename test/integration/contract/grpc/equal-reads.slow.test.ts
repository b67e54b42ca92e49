/** Identical concurrent reads: each caller gets the response, even a large one. */
import { afterEach, beforeEach, expect, it } from "vitest";

import {
  frameFlag,
  frameType,
  settingId,
  windowUpdateFrame,
} from "../../../../src/common/net/http2/frames.js";
import { windowBytesDefault, windowBytesMax } from "../../../../src/common/net/http2/limits.js";
import {
  largeResponseBytes,
  unsentPerConnectionBytesMax,
} from "../../../../src/master/api/limits.js";
import { messages, wire } from "../../../../src/common/net/protocol/load.js";
import { RawClient, frame, requestFrame } from "../../../support/net/http2/raw-client.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";
import { largeState } from "../../../support/api/large-state.js";

const method = wire.MasterService.service.GetClusterState;
const callsCount = 12;
const prefixBytes = 5;

let harness: GrpcHarness;
let client: RawClient;

beforeEach(async () => {
  harness = new GrpcHarness();
  await harness.start();
  client = RawClient.withPreface(harness.port, [[settingId.initialWindowBytes, windowBytesMax]]);
  client.send(windowUpdateFrame(0, windowBytesMax - windowBytesDefault));
});

afterEach(async () => {
  client.close();
  await harness.stop();
});

function call(streamId: number): Buffer {
  const message = method.requestSerialize({ include_routing: true });
  const body = Buffer.concat([Buffer.alloc(prefixBytes), message]);
  body.writeUInt32BE(message.length, 1);
  const head = requestFrame(
    streamId,
    false,
    [["content-type", "application/grpc"]],
    [":path", method.path],
  );
  return Buffer.concat([head, frame(frameType.data, frameFlag.endStream, streamId, body)]);
}

it.each([
  ["small", 10],
  ["large", 20_000],
])("identical concurrent reads all get the same %s response", async (size, indicesCount) => {
  harness.controlPlane.state = largeState({ indices: indicesCount, shardsPerIndex: 1, nodes: 3 });
  const ids = Array.from({ length: callsCount }, (_, n) => 2 * n + 1);
  client.send(...ids.map(call));
  const answers: string[] = [];
  for (const id of ids) answers.push(await client.body(id));
  const [first = ""] = answers;
  expect(answers.every((answer) => answer === first)).toBe(true);
  const bytes = Buffer.from(first, "latin1").subarray(prefixBytes);
  const state = messages.ClusterStateResponse.deserialize(bytes);
  expect(Object.keys(state.routing_table?.indices ?? {})).toHaveLength(indicesCount);
  expect(bytes.length >= largeResponseBytes).toBe(size === "large");
  expect(bytes.length * callsCount > unsentPerConnectionBytesMax).toBe(size === "large");
  const metrics = await harness.deps.metrics.registry.metrics();
  const counted = `requests_total{method="GetClusterState",status="OK"} ${String(callsCount)}`;
  expect(metrics).toContain(counted);
});
