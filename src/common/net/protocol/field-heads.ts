/** Writes the tags and lengths of protobuf fields, for encoders that bypass the general one. */

/** `value` must be a safe integer that is not negative. */
export function varintLength(value: number): number {
  let length = 1;
  for (let rest = value; rest >= 0x80; rest = Math.floor(rest / 0x80)) length += 1;
  return length;
}

/** Returns the tag and length of a length-delimited field. `fieldTag` must fit into one byte. */
export function fieldHead(fieldTag: number, length: number): Buffer {
  const head = Buffer.allocUnsafe(1 + varintLength(length));
  writeHead(head, fieldTag, length, 0);
  return head;
}

/** Writes a one-byte tag and a varint: the start of a field, or a complete number field. */
export function writeHead(out: Buffer, fieldTag: number, value: number, offset: number): number {
  out[offset] = fieldTag;
  let at = offset + 1;
  let rest = value;
  while (rest >= 0x80) {
    out[at] = (rest % 0x80) | 0x80;
    rest = Math.floor(rest / 0x80);
    at += 1;
  }
  out[at] = rest;
  return at + 1;
}
