// Original file: proto/allocation.proto


export interface ListNodeIntentsRequest {
  'node_id'?: (string);
}

export interface ListNodeIntentsRequest__Output {
  'node_id': (string);
}
