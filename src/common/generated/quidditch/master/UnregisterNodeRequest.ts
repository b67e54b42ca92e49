// Original file: proto/master.proto


export interface UnregisterNodeRequest {
  'node_id'?: (string);
  'process_uuid'?: (string);
  '_process_uuid'?: "process_uuid";
}

export interface UnregisterNodeRequest__Output {
  'node_id': (string);
  'process_uuid'?: (string);
  '_process_uuid'?: "process_uuid";
}
