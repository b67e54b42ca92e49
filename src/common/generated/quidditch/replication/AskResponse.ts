// Original file: proto/replication.proto


export interface AskResponse {
  'results'?: (Buffer | Uint8Array | string)[];
}

export interface AskResponse__Output {
  'results': (Buffer)[];
}
