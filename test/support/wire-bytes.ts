/** Generates well-formed protobuf messages with random fields at any depth, to fuzz decoders. */
import * as fc from "fast-check";

const wireType = { varint: 0, fixed64: 1, bytes: 2 } as const;

/** Encodes 7 bits per byte, lowest first. The top bit of a byte means that another follows. */
function varint(value: bigint): Buffer {
  const bytes: number[] = [];
  let rest = BigInt.asUintN(64, value);
  for (; rest > 0x7fn; rest >>= 7n) bytes.push(Number(rest & 0x7fn) | 0x80);
  return Buffer.from([...bytes, Number(rest)]);
}

const anyInteger = fc.oneof(
  fc.bigInt({ min: 0n, max: 9n }),
  fc.constantFrom(-1n, 2n ** 31n, 2n ** 53n, 2n ** 63n), // Limits of integer types.
);
/** Includes an index name, a node ID and a wildcard, because random text is rarely valid. */
const anyText = fc.oneof(fc.constantFrom("", "logs", "n1", "*"), fc.string({ maxLength: 12 }));

/** Most fields of the gRPC API have the numbers 1 to 12. A few have 100 and above. */
const fieldNumber = fc.oneof(
  { weight: 4, arbitrary: fc.integer({ min: 1, max: 12 }) },
  fc.nat(120),
);

/** Generates one field. A length-delimited field contains a text or a `nested` message. */
function anyField(nested: fc.Arbitrary<Buffer>): fc.Arbitrary<Buffer> {
  const textBytes = anyText.map((text) => Buffer.from(text));
  const eightBytes = fc.uint8Array({ minLength: 8, maxLength: 8 });
  return fc.oneof(
    fc
      .tuple(fieldNumber, anyInteger)
      .map(([n, value]) => encodeField(n, wireType.varint, varint(value))),
    fc
      .tuple(fieldNumber, fc.oneof(textBytes, nested))
      .map(([n, bytes]) => encodeField(n, wireType.bytes, varint(BigInt(bytes.length)), bytes)),
    fc.tuple(fieldNumber, eightBytes).map(([n, bytes]) => encodeField(n, wireType.fixed64, bytes)),
  );
}

/** Encodes a field: its tag, then `parts`. The invalid field number 0 becomes 1. */
function encodeField(number: number, type: number, ...parts: readonly Uint8Array[]): Buffer {
  const tag = Math.max(1, number) * 8 + type; // The lowest 3 bits are the wire type.
  return Buffer.concat([varint(BigInt(tag)), ...parts]);
}

/** In `fc.letrec`, `tie("fields")` refers to the generator itself, which nests the messages. */
export const anyProtobufMessage: fc.Arbitrary<Buffer> = fc.letrec<{ fields: Buffer }>((tie) => {
  const nested = fc.oneof({ depthSize: "small" }, fc.constant(Buffer.alloc(0)), tie("fields"));
  const fieldList = fc.array(anyField(nested), { maxLength: 6 });
  return { fields: fieldList.map((all) => Buffer.concat(all)) };
}).fields;
