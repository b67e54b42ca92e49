/**
 * gRPC server reflection for tools such as grpcurl, with the descriptors that the protobuf compiler
 * wrote during the build. The descriptors of @grpc/proto-loader lack imports and rename map
 * entries, so strict clients reject them.
 */
import { readFileSync } from "node:fs";

import type {
  handleBidiStreamingCall,
  MethodDefinition,
  Server,
  ServiceDefinition,
  UntypedServiceImplementation,
} from "@grpc/grpc-js";
import type { PackageDefinition } from "@grpc/proto-loader";
import { ReflectionService } from "@grpc/reflection";

import { assertDefined } from "../../../common/base/assert.js";
import { FatalError, exitCode } from "../../../common/base/errors.js";
import { afterVarint, varintAt } from "./bounded-requests.js";

const versions = ["v1", "v1alpha"] as const;
const methodName = "ServerReflectionInfo";

interface Reflection {
  readonly method: MethodDefinition<object, object>;
  readonly handle: handleBidiStreamingCall<object, object>;
}

/**
 * Adds the reflection service in the versions v1 and v1alpha. The library parses the descriptors
 * only at the first reflection call, because such calls are rare and startup must be fast.
 *
 * @throws FatalError if `file`, the descriptor set from the build, is missing or invalid.
 */
export function addReflection(
  server: Pick<Server, "addService">,
  file: string,
  names: readonly string[],
): void {
  const files = splitDescriptorSet(readDescriptors(file), file);
  // Lists only the public services (`names`), although the file also describes internal ones.
  const services = [...names, "grpc.health.v1.Health"];
  let byPath: ReadonlyMap<string, Reflection> | undefined;
  for (const version of versions) {
    const path = `/grpc.reflection.${version}.ServerReflection/${methodName}`;
    const reflection = (): Reflection => {
      byPath ??= reflectionsOf(files, services);
      return assertDefined(byPath.get(path), "the reflection library must provide v1 and v1alpha");
    };
    const method: MethodDefinition<object, object> = {
      path,
      requestStream: true,
      responseStream: true,
      requestSerialize: (value) => reflection().method.requestSerialize(value),
      requestDeserialize: (bytes) => reflection().method.requestDeserialize(bytes),
      responseSerialize: (value) => reflection().method.responseSerialize(value),
      responseDeserialize: (bytes) => reflection().method.responseDeserialize(bytes),
    };
    const handle: Reflection["handle"] = (call) => {
      reflection().handle(call);
    };
    server.addService({ [methodName]: method }, { [methodName]: handle });
  }
}

/**
 * Returns the methods of @grpc/reflection by gRPC path, by letting that library add them to a
 * stand-in for a server.
 */
function reflectionsOf(
  files: readonly Buffer[],
  services: string[],
): ReadonlyMap<string, Reflection> {
  const byPath = new Map<string, Reflection>();
  const addService = (
    { [methodName]: method }: ServiceDefinition,
    { [methodName]: handle }: UntypedServiceImplementation,
  ): void => {
    const reflection = { method, handle } as Reflection;
    byPath.set(reflection.method.path, reflection);
  };
  // The library uses only the descriptors of a definition.
  const definition = { api: { fileDescriptorProtos: files } } as unknown as PackageDefinition;
  new ReflectionService(definition, { services }).addToServer({ addService });
  return byPath;
}

/**
 * Returns the files of a FileDescriptorSet, each of which is encoded as the byte 0x0a (field 1),
 * its length as a varint, and its content.
 */
function splitDescriptorSet(bytes: Buffer, file: string): Buffer[] {
  const files: Buffer[] = [];
  for (let at = 0; at < bytes.length;) {
    const start = afterVarint(bytes, at + 1);
    const end = start + varintAt(bytes, at + 1);
    const isFile = bytes[at] === 0x0a && end <= bytes.length;
    if (!isFile) {
      const text = `${file} is not a protobuf descriptor set; run "npm run build"`;
      throw new FatalError(exitCode.bug, text, { file });
    }
    files.push(bytes.subarray(start, end));
    at = end;
  }
  return files;
}

function readDescriptors(file: string): Buffer {
  try {
    return readFileSync(file);
  } catch (thrown) {
    const text = `${file} cannot be read; "npm run build" creates it, and it must be installed with the program`;
    throw new FatalError(exitCode.bug, text, { file }, thrown);
  }
}
