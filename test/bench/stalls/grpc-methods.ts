/** The gRPC methods of the masters, with the descriptors of their requests. */
import type { MethodDefinition } from "@grpc/proto-loader";

import { assertDefined } from "../../../src/common/base/assert.js";
import { messages } from "../../../src/common/net/protocol/load.js";
import {
  methodDefinitions,
  methodFacts,
  type MethodName,
} from "../../../src/common/net/protocol/methods.js";
import type { GrpcRequest } from "./input.js";

export interface FieldDescriptor {
  readonly name: string;
  readonly number: number;
  readonly label: string;
  readonly type: string;
  readonly typeName: string;
}

export interface MessageDescriptor {
  readonly name: string;
  readonly field: readonly FieldDescriptor[];
  readonly nestedType: readonly MessageDescriptor[];
}

const definitions = methodDefinitions as unknown as Readonly<
  Record<MethodName, MethodDefinition<object, object>>
>;

export function requestDescriptor(method: MethodName): MessageDescriptor {
  return definitions[method].requestType.type as MessageDescriptor;
}

/** Returns the type of a field of `parent` that holds a message or a map. */
export function descriptorOf(field: FieldDescriptor, parent: MessageDescriptor): MessageDescriptor {
  const known = messages as unknown as Readonly<Record<string, { type: MessageDescriptor }>>;
  const found = parent.nestedType.find(({ name }) => name === field.typeName);
  return assertDefined(found ?? known[field.typeName]?.type, `unknown type ${field.typeName}`);
}

export function isChangeMethod(method: MethodName): boolean {
  return methodFacts[method].permission !== "read";
}

/** `more` contains encoded fields, which override those in `fields`. */
export function grpcRequest(method: MethodName, fields: object, more?: Buffer): GrpcRequest {
  const { path, responseStream, requestSerialize } = definitions[method];
  return {
    grpcPath: path,
    message: Buffer.concat([requestSerialize(fields), more ?? Buffer.alloc(0)]),
    isStream: responseStream,
    isForwarded: methodFacts[method].runsOn === "leader",
  };
}
