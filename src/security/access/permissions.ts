/**
 * The permission that each gRPC method requires, by its path. Methods without an entry are denied
 * to everyone. HTTP routes define their permissions in `api/http/`.
 */
import { wire } from "../../net/protocol/load.js";
import { isMethodName, methodFacts } from "../../net/protocol/methods.js";
import type { Permission } from "./callers.js";

const services = [wire.MasterService, wire.AllocationAdmin, wire.AdminService];

export const grpcPermissions: ReadonlyMap<string, Permission> = new Map<string, Permission>([
  ["/grpc.health.v1.Health/Check", "open"],
  ["/grpc.health.v1.Health/List", "open"],
  ["/grpc.health.v1.Health/Watch", "open"],
  ["/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", "read"],
  ["/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", "read"],
  ...services
    .flatMap(({ service }) => Object.entries<{ readonly path: string }>(service))
    .flatMap(([name, { path }]) =>
      isMethodName(name) ? [[path, methodFacts[name].permission] as const] : [],
    ),
]);
