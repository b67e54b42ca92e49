/** Generates inputs for each gRPC method from the descriptor of its request. */
import { requestBytesMax } from "../../../src/master/api/limits.js";
import {
  descriptorOf,
  grpcRequest,
  isChangeMethod,
  requestDescriptor,
  type FieldDescriptor,
  type MessageDescriptor,
} from "./grpc-methods.js";
import type { Input } from "./input.js";
import { largeIndex, scratch } from "./large-state.js";
import { word } from "./shapes.js";
import { methodNames } from "../../../src/common/net/protocol/methods.js";

/** Leaves space for the other fields of a request. */
const fieldBytes = requestBytesMax - 1_024;
const unknownFieldNumber = 15;

interface Variant {
  readonly name: string;
  readonly bytes: () => Buffer;
}

/** `listenerPort` is a loopback port of the benchmark, which nodes give as their address. */
export function methodInputs(listenerPort: number): readonly Input[] {
  return methodNames.flatMap((method) => {
    const isChange = isChangeMethod(method);
    const index = isChange ? scratch : largeIndex;
    // Each method ignores the fields that it does not have.
    const fields = {
      index_name: method === "CreateIndex" ? `${scratch}-new` : index,
      settings: { number_of_shards: 1 },
      ...{ node_id: scratch, node_type: "NODE_TYPE_COORDINATION" },
      ...{ bind_addr: "127.0.0.1", grpc_port: listenerPort },
      // No member has this ID, so the members and the leader stay the same.
      member_id: 1,
      ...{ include_routing: true, include_nodes: true, include_indices: true },
    };
    const variants: readonly Variant[] = [
      { name: "small request", bytes: () => Buffer.alloc(0) },
      { name: "many unknown fields", bytes: () => repeated(delimited(unknownFieldNumber, "")) },
      ...variantsOf(requestDescriptor(method), []),
    ];
    return variants.map(({ name, bytes }): Input => ({
      target: method,
      name,
      isChange,
      requests: () => [grpcRequest(method, fields, bytes())],
    }));
  });
}

/** Inputs for the standard services, which are not in the table of methods. */
export function standardServiceInputs(): readonly Input[] {
  const reflection = "grpc.reflection.v1.ServerReflection/ServerReflectionInfo";
  const methods = ["grpc.health.v1.Health/Check", "grpc.health.v1.Health/Watch", reflection];
  return methods.flatMap((target) => {
    const number = target === reflection ? 4 : 1;
    const variants: readonly Variant[] = [
      { name: "long text", bytes: () => delimited(number, "a.".repeat(fieldBytes / 2)) },
      { name: "repeated field", bytes: () => repeated(delimited(number, "")) },
    ];
    const call = { grpcPath: `/${target}`, isStream: true, isForwarded: false };
    return variants.map(({ name, bytes }): Input => ({
      target,
      name,
      isChange: false,
      requests: () => [{ ...call, message: bytes() }],
    }));
  });
}

function* variantsOf(
  message: MessageDescriptor,
  parents: readonly MessageDescriptor[],
): Generator<Variant, undefined> {
  for (const field of message.field) {
    for (const { name, bytes } of fieldVariants(field, message, parents)) {
      yield { name: `${field.name}${name}`, bytes };
    }
  }
  return undefined;
}

function* fieldVariants(
  field: FieldDescriptor,
  message: MessageDescriptor,
  parents: readonly MessageDescriptor[],
): Generator<Variant, undefined> {
  const { number, type, label } = field;
  const isList = label === "LABEL_REPEATED";
  if (isList) yield { name: ": many empty items", bytes: () => repeated(delimited(number, "")) };
  if (type === "TYPE_STRING") {
    yield { name: ": long text", bytes: () => delimited(number, "a".repeat(fieldBytes)) };
    if (isList)
      yield { name: ": many items", bytes: () => filled((at) => delimited(number, word(at))) };
  } else if (type.includes("INT")) {
    const largest = Buffer.concat([varint(number * 8), varint(2 ** 31 - 1)]);
    yield { name: ": large number", bytes: () => largest };
  } else if (type === "TYPE_MESSAGE") {
    const inner = descriptorOf(field, message);
    if (isList && inner.field[0]?.type === "TYPE_STRING") {
      const item = (at: number): Buffer => delimited(number, delimited(1, word(at)));
      yield { name: ": many keys", bytes: () => filled(item) };
    }
    if (parents.includes(inner)) {
      yield { name: ": deep nesting", bytes: () => deeplyNested(number, inner, message) };
      return undefined;
    }
    for (const { name, bytes } of variantsOf(inner, [...parents, message])) {
      yield { name: `.${name}`, bytes: () => delimited(number, bytes()) };
    }
  }
  return undefined;
}

/** Nests `inner`, which contains itself through the field `number` of `message`. */
function deeplyNested(
  number: number,
  inner: MessageDescriptor,
  message: MessageDescriptor,
): Buffer {
  const back = inner.field.find(({ typeName }) => typeName === message.name)?.number ?? number;
  const heads: Buffer[] = [];
  for (let length = 0; length < fieldBytes - 16 || heads.length % 2 === 0;) {
    const head = Buffer.concat([
      varint((heads.length % 2 === 0 ? number : back) * 8 + 2),
      varint(length),
    ]);
    heads.push(head);
    length += head.length;
  }
  return Buffer.concat(heads.reverse());
}

function repeated(field: Buffer): Buffer {
  return Buffer.alloc(fieldBytes - (fieldBytes % field.length), field);
}

function filled(field: (position: number) => Buffer): Buffer {
  const fields: Buffer[] = [];
  for (let length = 0; length < fieldBytes;) {
    const next = field(fields.length);
    fields.push(next);
    length += next.length;
  }
  return Buffer.concat(fields);
}

function delimited(number: number, content: Buffer | string): Buffer {
  const bytes = typeof content === "string" ? Buffer.from(content) : content;
  return Buffer.concat([varint(number * 8 + 2), varint(bytes.length), bytes]);
}

function varint(value: number): Buffer {
  const bytes: number[] = [];
  let rest = value;
  for (; rest >= 0x80; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80);
  return Buffer.from([...bytes, rest]);
}
