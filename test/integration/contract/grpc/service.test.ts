/** Server features other than the methods: health, reflection, binding and stopping. */
import {
  credentials,
  loadPackageDefinition,
  makeGenericClientConstructor,
  status,
} from "@grpc/grpc-js";
import type { ServiceClientConstructor, ServiceError } from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";
import { protoPath, service as healthService } from "grpc-health-check";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";

import {
  errorCode,
  frameType,
  pingFrame,
  resetFrame,
} from "../../../../src/common/net/http2/frames.js";
import { systemClock } from "../../../../src/common/host/system-clock.js";
import {
  createGrpcServer,
  type GrpcApiServerOptions,
} from "../../../../src/master/api/grpc/server.js";
import { RawClient, frame, requestFrame } from "../../../support/net/http2/raw-client.js";
import { GrpcHarness } from "../../../support/api/grpc-harness.js";

let harness: GrpcHarness;

/** A request without fields. */
const noMessage = Buffer.alloc(5);

interface HealthAnswer {
  readonly error: ServiceError | null;
  readonly status: string | undefined;
}

async function healthOf(service: string): Promise<HealthAnswer> {
  expect(protoPath).toContain("health.proto");
  const Health = makeGenericClientConstructor(healthService, "Health");
  const client = new Health(`127.0.0.1:${String(harness.port)}`, credentials.createInsecure());
  const check = client["check"] as unknown as (
    request: object,
    done: (error: ServiceError | null, value?: { status: string }) => void,
  ) => void;
  const answer = await new Promise<HealthAnswer>((resolve) => {
    check.call(client, { service }, (error, value) => {
      resolve({ error, status: value?.status });
    });
  });
  client.close();
  return answer;
}

/** One question to the reflection service of a version. */
async function reflect(version: "v1" | "v1alpha", request: object): Promise<unknown> {
  const entry = createRequire(import.meta.url).resolve("@grpc/reflection");
  const file = join(dirname(entry), "../proto/grpc/reflection", version, "reflection.proto");
  const loaded = loadPackageDefinition(loadSync(file, { keepCase: true })) as unknown as {
    grpc: { reflection: Record<string, { ServerReflection: ServiceClientConstructor }> };
  };
  const Client = loaded.grpc.reflection[version]?.ServerReflection;
  if (Client === undefined) throw new Error(`no reflection ${version}`);
  const client = new Client(`127.0.0.1:${String(harness.port)}`, credentials.createInsecure());
  const open = client["ServerReflectionInfo"] as unknown as () => {
    on(event: string, listener: (value: unknown) => void): void;
    write(value: object): void;
    end(): void;
  };
  const stream = open.call(client);
  const answer = await new Promise<unknown>((resolve, reject) => {
    stream.on("data", resolve);
    stream.on("error", reject);
    stream.write(request);
    stream.end();
  });
  client.close();
  return answer;
}

function common(): Omit<GrpcApiServerOptions, "port" | "descriptorSetFile"> {
  return { networkClock: systemClock, host: "127.0.0.1", advertiseHost: "127.0.0.1" };
}

describe("the gRPC API", () => {
  beforeEach(async () => {
    harness = new GrpcHarness();
    await harness.start();
  });

  afterEach(async () => {
    await harness.stop();
  });

  describe("the health service", () => {
    it("reports SERVING for each service only while the master accepts calls", async () => {
      const services = [
        "MasterService",
        "AdminService",
        "AllocationAdmin",
        "SnapshotAdmin",
        "LifecycleAdmin",
      ];
      for (const name of ["", ...services.map((one) => `quidditch.master.${one}`)]) {
        expect(await healthOf(name)).toMatchObject({ status: "SERVING" });
      }
      harness.server.setServing(false);
      expect(await healthOf("")).toMatchObject({ status: "NOT_SERVING" });
      expect((await healthOf("another.Service")).error?.code).toBe(status.NOT_FOUND);
    });

    it("rejects a request over 16 KiB", async () => {
      const name = "a".repeat(20_000);
      expect((await healthOf(name)).error?.code).toBe(status.INVALID_ARGUMENT);
      await expect(reflect("v1", { file_containing_symbol: name })).rejects.toThrow("16384 bytes");
    });
  });

  describe("the reflection service", () => {
    it.each(["v1", "v1alpha"] as const)("lists all services over protocol %s", async (version) => {
      expect(await reflect(version, { list_services: "" })).toMatchObject({
        list_services_response: {
          service: [
            { name: "quidditch.master.AdminService" },
            { name: "quidditch.master.MasterService" },
            { name: "quidditch.master.AllocationAdmin" },
            { name: "quidditch.master.LifecycleAdmin" },
            { name: "quidditch.master.SnapshotAdmin" },
            { name: "grpc.health.v1.Health" },
          ],
        },
      });
    });

    it("uses protobuf's standard names for map entry types, such as LabelsEntry", async () => {
      const answer = (await reflect("v1", {
        file_containing_symbol: "quidditch.master.MasterService",
      })) as { file_descriptor_response: { file_descriptor_proto: Buffer[] } };
      const files = answer.file_descriptor_response.file_descriptor_proto;
      const text = Buffer.concat(files).toString("latin1");
      expect(text).toContain("LabelsEntry");
      expect(text).toContain("index_name");
      expect(text).toContain("google/protobuf/timestamp.proto");
    });

    it("describes the methods and fields of AdminService", async () => {
      const answer = (await reflect("v1", {
        file_containing_symbol: "quidditch.master.AdminService",
      })) as { file_descriptor_response: { file_descriptor_proto: Buffer[] } };
      const files = answer.file_descriptor_response.file_descriptor_proto;
      const text = Buffer.concat(files).toString("latin1");
      for (const word of ["ReplaceMember", "peer_address"]) expect(text).toContain(word);
    });

    it("describes the methods and fields of the AllocationAdmin service", async () => {
      const answer = (await reflect("v1", {
        file_containing_symbol: "quidditch.master.AllocationAdmin",
      })) as { file_descriptor_response: { file_descriptor_proto: Buffer[] } };
      const files = answer.file_descriptor_response.file_descriptor_proto;
      const text = Buffer.concat(files).toString("latin1");
      for (const word of ["WatchDrain", "accept_data_loss"]) expect(text).toContain(word);
    });

    it("describes the health service with the names from the standard health.proto", async () => {
      const answer = (await reflect("v1", {
        file_containing_symbol: "grpc.health.v1.Health",
      })) as { file_descriptor_response: { file_descriptor_proto: Buffer[] } };
      const files = answer.file_descriptor_response.file_descriptor_proto;
      const text = Buffer.concat(files).toString("latin1");
      expect(text).toContain("health/v1/health.proto");
      // The entry type of its map field, which the loader's own descriptors name otherwise.
      expect(text).toContain("StatusesEntry");
    });
  });

  describe("the server", () => {
    it("names the address in the error if its port is in use", async () => {
      const descriptorSetFile = new URL("../../../../dist/proto/api.binpb", import.meta.url)
        .pathname;
      const options = { ...common(), descriptorSetFile };
      const other = createGrpcServer({ ...options, port: harness.port }, harness.deps);
      await expect(other.bind()).rejects.toThrow(`127.0.0.1:${String(harness.port)}`);
      await other.stop(0);
    });

    it("names the path in the error if the protobuf descriptor file is missing", () => {
      const descriptorSetFile = "/nowhere/api.binpb";
      const options = { ...common(), port: 0, descriptorSetFile };
      expect(() => createGrpcServer(options, harness.deps)).toThrow("/nowhere/api.binpb");
    });

    it("ends unfinished calls with UNAVAILABLE when its shutdown timeout expires", async () => {
      harness.controlPlane.hasLeader = false;
      const waiting = harness.call("DeleteIndex", { index_name: "logs" });
      await harness.controlPlane.untilCallWaits();
      await harness.server.stop(20);
      expect((await waiting).error?.code).toBe(status.UNAVAILABLE);
    });

    it("keeps a connection open even if the client cancels thousands of calls", async () => {
      const client = RawClient.withPreface(harness.port);
      const type = ["content-type", "application/grpc"] as const;
      const path = [":path", "/quidditch.master.MasterService/GetClusterState"] as const;
      const calls = Array.from({ length: 3000 }, (_, n) => {
        const id = 2 * n + 1;
        return Buffer.concat([
          requestFrame(id, false, [type], path),
          resetFrame(id, errorCode.cancel),
        ]);
      });
      client.send(...calls, pingFrame(Buffer.from("are you?"), false));
      const answer = await client.waitForFrame(({ type: kind }) => kind === frameType.ping);
      client.close();
      expect(answer?.payload.toString()).toBe("are you?");
      expect(client.frames.some(({ type: kind }) => kind === frameType.goAway)).toBe(false);
    });

    it("counts calls by method and status in its metrics", async () => {
      await harness.ok("GetClusterState", {});
      await harness.refused("DeleteIndex", { index_name: "nothing" });
      const text = await harness.deps.metrics.registry.metrics();
      const name = "quidditch_master_grpc_requests_total";
      expect(text).toContain(`${name}{method="GetClusterState",status="OK"} 1`);
      expect(text).toContain(`${name}{method="DeleteIndex",status="NOT_FOUND"} 1`);
    });
  });
});

it("a stopping server still answers a call that arrives just after its first GOAWAY", async () => {
  harness = new GrpcHarness();
  await harness.start();
  const client = RawClient.withPreface(harness.port);
  const type = ["content-type", "application/grpc"] as const;
  const path = [":path", "/quidditch.master.MasterService/GetClusterState"] as const;
  const call = (id: number): Buffer =>
    Buffer.concat([requestFrame(id, false, [type], path), frame(frameType.data, 1, id, noMessage)]);
  client.send(call(1));
  await client.body(1);
  const stopped = harness.server.stop(5000);
  await client.waitForFrame(({ type: seen }) => seen === frameType.goAway);
  client.send(call(3), client.pong());
  expect((await client.body(3)).length).toBeGreaterThan(noMessage.length);
  await stopped;
  expect(client.isClosed).toBe(true);
});
