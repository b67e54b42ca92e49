// Original file: proto/replication.proto


export interface ChainObject {
  'items'?: (Buffer | Uint8Array | string)[];
}

export interface ChainObject__Output {
  'items': (Buffer)[];
}
