// Original file: proto/snapshots.proto


export interface GetRestoreRequest {
  'index_uuids'?: (string)[];
  'wait_ms'?: (number);
}

export interface GetRestoreRequest__Output {
  'index_uuids': (string)[];
  'wait_ms': (number);
}
