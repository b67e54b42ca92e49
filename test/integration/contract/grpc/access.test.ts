/** Access control for every method of both gRPC servers. */
import { Client, Metadata, credentials, status } from "@grpc/grpc-js";
import type { ServiceError } from "@grpc/grpc-js";
import { afterEach, describe, expect, it } from "vitest";

import type { AccessRole } from "../../../../src/common/base/access-role.js";
import { grpcPermissions } from "../../../../src/common/security/access/permissions.js";
import { Admission, type Denied } from "../../../../src/master/api/admission.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";

const ends: (() => unknown)[] = [];

afterEach(async () => {
  for (const end of ends.splice(0).reverse()) await end();
});

async function started(
  admission: Admission,
): Promise<{ readonly harness: GrpcHarness; readonly client: Client }> {
  const harness = new GrpcHarness({ admission });
  await harness.start();
  const client = new Client(`127.0.0.1:${String(harness.port)}`, credentials.createInsecure());
  ends.push(() => harness.stop());
  ends.push(() => {
    client.close();
  });
  return { harness, client };
}

const same = (bytes: Buffer): Buffer => bytes;

/** Returns the result of a call with these bytes as its message. */
function endOf(client: Client, path: string, bytes: Buffer): Promise<ServiceError | null> {
  return new Promise((resolve) => {
    const options = { deadline: Date.now() + 20_000 };
    client.makeUnaryRequest(path, same, same, bytes, new Metadata(), options, resolve);
  });
}

/** Invalid for every method, so a server that decodes it returns a different error. */
const unreadable = Buffer.from([0xff, 0xff, 0xff]);

describe("the gRPC server", () => {
  it("denies every method to a caller without a role, before reading the request", async () => {
    const { client } = await started(new Admission({ plainRoles: [] }));
    const guarded = [...grpcPermissions].filter(([, permission]) => permission !== "open");
    const codes = await Promise.all(
      guarded.map(async ([path]) => [path, (await endOf(client, path, unreadable))?.code]),
    );
    expect(codes.length).toBeGreaterThan(35);
    expect(codes.filter(([, code]) => code !== status.PERMISSION_DENIED)).toEqual([]);
    const health = await endOf(client, "/grpc.health.v1.Health/Check", Buffer.alloc(0));
    expect(health).toBeNull();
  });

  it("names the caller, the method and the required role in a denial", async () => {
    const denied: Denied[] = [];
    const onDenied = (one: Denied): void => {
      denied.push(one);
    };
    const admission = new Admission({ plainRoles: ["reader"], onDenied });
    const { harness } = await started(admission);
    expect((await harness.call("GetClusterState", {})).error).toBeUndefined();
    expect(await harness.refused("DeleteIndex", { index_name: "logs" })).toEqual({
      code: status.PERMISSION_DENIED,
      text: "a client without TLS has the role reader, but DeleteIndex requires the role coordination",
      errorCode: "permission_denied",
    });
    expect(denied).toMatchObject([{ name: "DeleteIndex", caller: { via: "plain" } }]);
    expect(denied[0]?.peer).toMatch(/127\.0\.0\.1:\d+$/);
  });

  it("lets only known masters forward privileged calls without TLS", async () => {
    const marked = new Metadata();
    marked.set("quidditch-forwarded", "10.0.0.9:1234");
    const roles: readonly AccessRole[] = ["node"];
    const known = { plainRoles: roles, isUnsecuredMember: () => true };
    const { harness } = await started(new Admission(known));
    const unknown = await started(new Admission({ plainRoles: roles }));
    const ask = async (one: GrpcHarness, metadata: Metadata): Promise<number | undefined> =>
      (await one.call("DeleteIndex", { index_name: "logs" }, { metadata })).error?.code;
    expect(await ask(harness, marked)).toBe(status.NOT_FOUND);
    expect(await ask(harness, new Metadata())).toBe(status.PERMISSION_DENIED);
    expect(await ask(unknown.harness, marked)).toBe(status.PERMISSION_DENIED);
  });
});
