import { expect, it } from "vitest";

import { firstFields } from "../../../../src/master/api/grpc/bounded-requests.js";
import { itemsPerRequestCountMax } from "../../../../src/master/api/limits.js";
import { messages } from "../../../../src/common/net/protocol/load.js";
import { limits } from "../../../../src/common/model/limits.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";

it("limiting a protobuf message to its first N fields leaves a short or malformed message unchanged", () => {
  for (const bytes of [
    messages.ClusterStateResponse.serialize({ version: 2 ** 40, cluster_name: "a".repeat(300) }),
    Buffer.from([0x09, 1, 2, 3, 4, 5, 6, 7, 8, 0x0d, 1, 2, 3, 4]),
    Buffer.from([0x0f, 1, 1, 1, 1, 1]),
    Buffer.from([0x0a, 0xff, 0xff]),
    Buffer.alloc(0),
  ]) {
    expect(firstFields(bytes, 2)).toEqual(bytes);
  }
});

it("truncating a protobuf message to N fields keeps exactly the first N, of any wire type", () => {
  const fields = [
    [0x08, 0x80, 0x01],
    [0x12, 0x02, 0x08, 0x08],
    [0x19, 1, 2, 3, 4, 5, 6, 7, 8],
    [0xa5, 0x06, 1, 2, 3, 4],
    [0x1a, 0x00],
  ];
  const whole = Buffer.from(fields.flat());
  for (let count = 0; count <= fields.length; count += 1) {
    const head = Buffer.from(fields.slice(0, count).flat());
    expect(firstFields(whole, count)).toEqual(head);
  }
});

it("a mapping with the maximum number of fields fits in one gRPC request", async () => {
  const harness = new GrpcHarness();
  await harness.start();
  const fields = (count: number): Record<string, { type: string }> =>
    Object.fromEntries(
      Array.from({ length: count }, (_, at) => [`f${String(at)}`, { type: "long" }]),
    );
  const index = { index_name: "logs", settings: {}, wait_for_active_shards: 0 };
  try {
    const mappings = { a: { properties: fields(itemsPerRequestCountMax) } };
    expect(await harness.refused("CreateIndex", { ...index, mappings })).toMatchObject({
      code: 3,
      text: "the lists and maps of a request can have at most 24000 items together",
    });
    await harness.ok("CreateIndex", { ...index, mappings: fields(limits.mappingFieldsCountMax) });
  } finally {
    await harness.stop();
  }
  const { mappingFieldsCountMax, aliasesPerIndexCountMax, settingsCountMax } = limits;
  const others = settingsCountMax + limits.tierRulesCountMax + limits.shardsPerIndexCountMax;
  expect(mappingFieldsCountMax + aliasesPerIndexCountMax + others).toBeLessThan(
    itemsPerRequestCountMax,
  );
});
