/**
 * The permission that each gRPC method requires, by its path. Methods without an entry are denied
 * to everyone. HTTP routes define their permissions in `api/http/`.
 */
import { methodDefinitions, methodFacts, methodNames } from "../../net/protocol/methods.js";
import type { Permission } from "./callers.js";

export const grpcPermissions: ReadonlyMap<string, Permission> = new Map<string, Permission>([
  ["/grpc.health.v1.Health/Check", "open"],
  ["/grpc.health.v1.Health/List", "open"],
  ["/grpc.health.v1.Health/Watch", "open"],
  ["/grpc.reflection.v1.ServerReflection/ServerReflectionInfo", "read"],
  ["/grpc.reflection.v1alpha.ServerReflection/ServerReflectionInfo", "read"],
  ...methodNames.map(
    (name) => [methodDefinitions[name].path, methodFacts[name].permission] as const,
  ),
]);
