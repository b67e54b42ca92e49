/**
 * Loads the gRPC services in proto/ for all clients and servers. Field names are the same as in the
 * .proto files, int64 is a number, and enums are strings. `npm run gen:wire` generates the types in
 * src/common/generated/.
 */
import { fileURLToPath } from "node:url";

import { loadPackageDefinition } from "@grpc/grpc-js";
import { loadSync } from "@grpc/proto-loader";

import type { ProtoGrpcType as AdminTypes } from "../../generated/admin.js";
import type { ProtoGrpcType as AllocationTypes } from "../../generated/allocation.js";
import type { ProtoGrpcType as DataTypes } from "../../generated/data.js";
import type { ProtoGrpcType as DevnodeTypes } from "../../generated/devnode.js";
import type { ProtoGrpcType as LifecycleTypes } from "../../generated/lifecycle.js";
import type { ProtoGrpcType as MasterTypes } from "../../generated/master.js";
import type { ProtoGrpcType as RaftTypes } from "../../generated/raft.js";
import type { ProtoGrpcType as SnapshotTypes } from "../../generated/snapshots.js";

/** This path is valid from src/ and from dist/. */
const protoDirectory: string = fileURLToPath(new URL("../../../../proto", import.meta.url));

/** Descriptors of the public API for gRPC reflection. The build creates this file. */
export const descriptorSetFile: string = fileURLToPath(
  new URL("../../../../dist/proto/api.binpb", import.meta.url),
);

const protoFiles = [
  "master.proto",
  "admin.proto",
  "allocation.proto",
  "snapshots.proto",
  "lifecycle.proto",
  "data.proto",
  "devnode.proto",
  "raft.proto",
];

export function loadProtos(files: string[]): unknown {
  const definition = loadSync(files, {
    includeDirs: [protoDirectory],
    keepCase: true,
    longs: Number,
    enums: String,
    defaults: true,
    oneofs: true,
  });
  return loadPackageDefinition(definition);
}

const types = loadProtos(protoFiles) as MasterTypes &
  AdminTypes &
  AllocationTypes &
  SnapshotTypes &
  LifecycleTypes &
  DataTypes &
  DevnodeTypes &
  RaftTypes;

export const messages: MasterTypes["quidditch"]["master"] = types.quidditch.master;
export const dataMessages: DataTypes["quidditch"]["data"] = types.quidditch.data;

/**
 * Client classes of the gRPC services. The property `service` of each class is the definition that
 * a server needs.
 */
export const wire: {
  readonly MasterService: MasterTypes["quidditch"]["master"]["MasterService"];
  readonly AdminService: AdminTypes["quidditch"]["master"]["AdminService"];
  readonly AllocationAdmin: AllocationTypes["quidditch"]["master"]["AllocationAdmin"];
  readonly SnapshotAdmin: SnapshotTypes["quidditch"]["master"]["SnapshotAdmin"];
  readonly LifecycleAdmin: LifecycleTypes["quidditch"]["master"]["LifecycleAdmin"];
  readonly DataService: DataTypes["quidditch"]["data"]["DataService"];
  readonly DocumentService: DevnodeTypes["quidditch"]["devnode"]["DocumentService"];
  readonly FaultService: DevnodeTypes["quidditch"]["devnode"]["FaultService"];
  readonly PeerService: RaftTypes["quidditch"]["raft"]["PeerService"];
} = {
  MasterService: types.quidditch.master.MasterService,
  AdminService: types.quidditch.master.AdminService,
  AllocationAdmin: types.quidditch.master.AllocationAdmin,
  SnapshotAdmin: types.quidditch.master.SnapshotAdmin,
  LifecycleAdmin: types.quidditch.master.LifecycleAdmin,
  DataService: types.quidditch.data.DataService,
  DocumentService: types.quidditch.devnode.DocumentService,
  FaultService: types.quidditch.devnode.FaultService,
  PeerService: types.quidditch.raft.PeerService,
};
