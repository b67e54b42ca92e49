/**
 * The wire format of google.protobuf.Struct, whose numbers are doubles. The node converts it
 * itself, because the general codec needs about 300 bytes of memory for each value.
 */

export const structTags = {
  /** An entry of a Struct, or an element of a ListValue. */
  member: 0x0a,
  entryKey: 0x0a,
  entryValue: 0x12,
  nullValue: 0x08,
  numberValue: 0x11,
  stringValue: 0x1a,
  boolValue: 0x20,
  structValue: 0x2a,
  listValue: 0x32,
} as const;
