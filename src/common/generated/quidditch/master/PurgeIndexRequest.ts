// Original file: proto/allocation.proto


export interface PurgeIndexRequest {
  'index'?: (string);
}

export interface PurgeIndexRequest__Output {
  'index': (string);
}
