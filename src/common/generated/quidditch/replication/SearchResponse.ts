// Original file: proto/replication.proto


export interface SearchResponse {
  'result'?: (Buffer | Uint8Array | string);
}

export interface SearchResponse__Output {
  'result': (Buffer);
}
